package buffers

import (
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"
)

// The tests share the pools of the process, so they do not run in parallel.

func TestCapacities(t *testing.T) {
	capacityOf := map[*bufferPool]int{}
	random := rand.New(rand.NewPCG(1, 2))
	for power := Least; power < 1<<30; power *= 2 {
		sizes := []int{power, power + 1, 2*power - 1}
		for range 200 {
			sizes = append(sizes, power+random.IntN(power))
		}
		for _, size := range sizes {
			capacity, pool := roundUp(size)
			if capacity < size || capacity-size >= size/16 {
				t.Fatalf("%d bytes: got a capacity of %d", size, capacity)
			}
			if again, same := roundUp(capacity); again != capacity || same != pool {
				t.Fatalf("a buffer for %d bytes does not return to its pool", size)
			}
			if other, ok := capacityOf[pool]; ok && other != capacity {
				t.Fatalf("one pool has buffers of %d and %d bytes", other, capacity)
			}
			capacityOf[pool] = capacity
		}
	}
}

func TestRecycle(t *testing.T) {
	for _, tt := range []struct {
		name   string
		buffer []byte
		size   int
		reused bool
	}{
		{"same size", Take(100_000), 100_000, true},
		{"a little larger", Take(100_000), 100_001, true},
		{"emptied", Take(100_000)[:0], 100_000, true},
		{"much larger", Take(100_000), 110_000, false},
		{"much smaller", Take(100_000), 90_000, false},
		{"small", Take(Least - 1), Least - 1, false},
		{"made elsewhere", make([]byte, 100_000), 100_000, false},
		{"without its first byte", Take(100_000)[1:], 100_000, false},
	} {
		Recycle(tt.buffer)
		got := Take(tt.size)
		if reused := &got[0] == &tt.buffer[:1][0]; reused != tt.reused || len(got) != tt.size {
			t.Errorf("%s: got %d bytes, reused: %v", tt.name, len(got), reused)
		}
		TakeRecycled(cap(tt.buffer)) // empties the pool
	}
	Recycle(nil)
}

func TestRecycledBuffersAreGarbage(t *testing.T) {
	const size = 300_000
	for range 100 {
		Recycle(make([]byte, size, cap(Take(size))))
	}
	runtime.GC()
	if _, ok := TakeRecycled(size); ok {
		t.Error("a recycled buffer has survived a garbage collection")
	}
}

func TestEachBufferHasOneUser(t *testing.T) {
	var users sync.WaitGroup
	for user := range byte(8) {
		users.Go(func() {
			for range 1000 {
				b := Take(Least)
				b[0] = user
				runtime.Gosched()
				if b[0] != user {
					t.Errorf("user %d has the buffer of user %d", user, b[0])
				}
				Recycle(b)
			}
		})
	}
	users.Wait()
}
