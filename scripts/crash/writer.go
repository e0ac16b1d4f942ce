package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"github.com/floe-storage/floe/shard/store"
)

const (
	writers  = 4
	mostHeld = 50 // blobs; a writer that has more deletes one for each that it puts
	// reclaimPause is long enough to leave something to reclaim.
	reclaimPause = 20 * time.Millisecond
)

// roundOrder is the first line of a writer's or a checker's input. The lines after it are blobs: a word and a
// number each.
type roundOrder struct {
	Dir     string
	Seed    uint64
	Next    int    // number of the first new blob
	Reserve uint64 // of the store
	Damaged bool   // bytes were flipped
}

func (o roundOrder) write(w io.Writer, blobs map[int]string) error {
	_, err := fmt.Fprintf(w, "%q %d %d %d %t\n", o.Dir, o.Seed, o.Next, o.Reserve, o.Damaged)
	for n, word := range blobs {
		if err == nil {
			_, err = fmt.Fprintln(w, word, n)
		}
	}
	return err
}

func readOrder(r io.Reader) (o roundOrder, blobs map[int]string, err error) {
	in := bufio.NewReader(r)
	if _, err := fmt.Fscanf(in, "%q %d %d %d %t\n", &o.Dir, &o.Seed, &o.Next, &o.Reserve, &o.Damaged); err != nil {
		return o, nil, fmt.Errorf("read order: %w", err)
	}
	blobs = map[int]string{}
	for {
		var word string
		var n int
		_, err := fmt.Fscanln(in, &word, &n)
		if errors.Is(err, io.EOF) {
			return o, blobs, nil
		}
		if err != nil {
			return o, nil, fmt.Errorf("read order: %w", err)
		}
		blobs[n] = word
	}
}

// runRole runs the role of a child process, until it is done or killed.
func runRole(role string) error {
	switch role {
	case roleMachine:
		return runMachine()
	case roleNetwork:
		return runNetwork()
	}
	o, list, err := readOrder(os.Stdin)
	if err != nil {
		return err
	}
	g, err := newBlobs(o.Seed)
	if err != nil {
		return err
	}
	if role == roleChecker {
		return runChecker(context.Background(), o, g, list)
	}
	return runWriter(context.Background(), o, g, list)
}

// These are the roles of child processes.
const (
	roleWriter  = "writer"
	roleChecker = "checker"
)

// writerState is the state of a writer.
type writerState struct {
	s    *store.Store
	g    blobMaker
	seed uint64

	// mu guards the fields below, and the order of lines on the pipe.
	mu   sync.Mutex
	held []int // acknowledged
	next int
}

// say reports something to the round. When it returns, the line is in the pipe, whatever happens to the process
// after that.
func (l *writerState) say(word string, n int) {
	fmt.Println(word, n)
}

// runWriter is the main function of a writer. It returns only if there is an error.
func runWriter(ctx context.Context, o roundOrder, g blobMaker, list map[int]string) error {
	s, err := store.Open(o.Dir, store.Config{Reserve: o.Reserve, RarelyRead: isRarelyRead})
	if errors.Is(err, store.ErrFull) {
		fmt.Println("shut 0")
		select {} // until it is killed
	}
	if err != nil {
		return err
	}
	l := &writerState{s: s, g: g, seed: o.Seed, next: o.Next}
	for n := range list {
		l.held = append(l.held, n)
	}
	fmt.Println("open 0")
	failed := make(chan error)
	forever := func(do func() error) {
		for {
			if err := do(); err != nil {
				failed <- err
				return
			}
		}
	}
	for range writers {
		go forever(func() error { return l.putBlob(ctx) })
	}
	go forever(l.readSliver)
	go forever(func() error {
		time.Sleep(reclaimPause)
		if _, err := s.Reclaim(ctx); err != nil && !errors.Is(err, store.ErrFull) {
			return err
		}
		return nil
	})
	go forever(func() error {
		out, err := s.ScrubStep(ctx, 4<<20)
		if err == nil && len(out.Bad) > 0 {
			err = fmt.Errorf("scrub found %v in a store that nobody has spoiled: %w", out.Bad[0].SliverID, out.Bad[0].Reason)
		}
		return err
	})
	return <-failed
}

// putBlob puts a new blob. It deletes an old one if there are many, or if the disk is full.
func (l *writerState) putBlob(ctx context.Context) error {
	l.mu.Lock()
	n := l.next
	l.next++
	l.say("begin", n)
	l.mu.Unlock()
	b, err := l.g.make(n)
	if err != nil {
		return err
	}
	err = b.put(ctx, l.s)
	full := errors.Is(err, store.ErrFull)
	if err != nil && !full {
		return fmt.Errorf("put blob %d: %w", n, err)
	}
	l.mu.Lock()
	victim := -1
	if full {
		l.say("full", n)
	} else {
		l.say("put", n)
		l.held = append(l.held, n)
	}
	if len(l.held) > mostHeld || full && len(l.held) > mostHeld/2 {
		i := rand.IntN(len(l.held))
		victim = l.held[i]
		l.held[i] = l.held[len(l.held)-1]
		l.held = l.held[:len(l.held)-1]
		l.say("drop", victim)
	}
	l.mu.Unlock()
	if victim < 0 {
		return nil
	}
	if b, err = l.g.make(victim); err != nil {
		return err
	}
	if err := l.s.DeleteBlob(ctx, b.id); err != nil {
		return fmt.Errorf("delete blob %d: %w", victim, err)
	}
	l.say("gone", victim)
	return nil
}

// readSliver reads a random sliver and checks it.
func (l *writerState) readSliver() error {
	l.mu.Lock()
	n := 0
	if len(l.held) > 0 {
		n = l.held[rand.IntN(len(l.held))]
	}
	l.mu.Unlock()
	b, err := l.g.make(n)
	if err != nil {
		return err
	}
	err = b.checkSliver(l.s, rand.IntN(len(b.items)))
	if errors.Is(err, store.ErrNotFound) {
		return nil // somebody has deleted it meanwhile; the checker finds real losses
	}
	return err
}
