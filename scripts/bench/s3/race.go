package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"sync"
	"time"
)

// measureRaces lets three gateways store an object with If-None-Match: * at the same moment, again and again. The key is
// the same each time: one of the gateways deletes it between two races.
func (b *bench) measureRaces(ctx context.Context) error {
	var gateways [3]*gateway
	for i := range gateways {
		g, err := b.start(ctx, filepath.Join(b.work, fmt.Sprint("racer", i)))
		if err != nil {
			return err
		}
		defer g.kill() //nolint:errcheck // it is of no more use
		gateways[i] = g
	}
	if _, err := gateways[0].send(ctx, http.MethodPut, "/races", nil, nil); err != nil {
		return err
	}
	began := time.Now()
	var wins [len(gateways)]int
	for race := range b.races {
		winners, err := raceOnce(ctx, gateways[:], race)
		if err != nil {
			return fmt.Errorf("race %d: %w", race, err)
		}
		if len(winners) != 1 {
			return fmt.Errorf("race %d: the winners are %v", race, winners)
		}
		wins[winners[0]]++
		last := gateways[race%len(gateways)] // the one that has sent the last transaction has an advantage in the next race
		if err := last.awaitObject(ctx, raceBody(race, winners[0])); err != nil {
			return err
		}
		if _, err := last.send(ctx, http.MethodDelete, "/races/lock", nil, nil); err != nil {
			return err
		}
	}
	printRow(fmt.Sprintf("three gateways race %d times for `If-None-Match: *` on one key: races without exactly one winner", b.races), "0",
		fmt.Sprintf("0; wins %v, %s", wins, seconds(time.Since(began))))
	return nil
}

// awaitObject waits until the gateway shows the winner's object. Its peer may be a block behind the winner's.
func (g *gateway) awaitObject(ctx context.Context, want string) error {
	for end := time.Now().Add(10 * time.Second); ; time.Sleep(100 * time.Millisecond) {
		got, err := g.send(ctx, http.MethodGet, "/races/lock", nil, nil)
		if string(got) == want {
			return nil
		}
		if time.Now().After(end) {
			return errors.Join(fmt.Errorf("the object is %q, want %q", got, want), err)
		}
	}
}

func raceBody(race, gateway int) string { return fmt.Sprintf("race %d, gateway %d", race, gateway) }

// raceOnce returns the gateways that have stored the object. All others must say that the condition has failed.
func raceOnce(ctx context.Context, gateways []*gateway, race int) (winners []int, err error) {
	results := make([]error, len(gateways))
	var racing sync.WaitGroup
	for i, g := range gateways {
		racing.Go(func() { // ends with the answer
			_, results[i] = g.sendWith(ctx, http.MethodPut, "/races/lock", http.Header{"If-None-Match": {"*"}}, []byte(raceBody(race, i)), nil)
		})
	}
	racing.Wait()
	for i, result := range results {
		refusal, isRefusal := errors.AsType[*statusError](result)
		switch {
		case result == nil:
			winners = append(winners, i)
		case !isRefusal || refusal.status != http.StatusPreconditionFailed:
			return nil, result
		}
	}
	return winners, nil
}
