package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

type order struct {
	Feature       string
	Callers       int
	Bytes         int
	WarmUpSeconds float64
	Seconds       float64
}

type result struct {
	Operations int64
	Seconds    float64
	Errors     int64
	FirstError string
}

// An operation is what a caller repeats. It fails if the answer is wrong.
type operation func() error

// A feature prepares one caller. Its context ends after the last operation.
type feature func(ctx context.Context, bytes int) (operation, error)

// run lets each caller start an operation when its previous one has ended. It prints when the measured time begins and ends.
func run(o order, prepare feature) (result, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	operations := make([]operation, o.Callers)
	var preparing errgroup.Group
	preparing.SetLimit(64)
	for caller := range operations {
		preparing.Go(func() (err error) {
			operations[caller], err = prepare(ctx, o.Bytes)
			return err
		})
	}
	if err := preparing.Wait(); err != nil {
		return result{}, fmt.Errorf("preparing %s: %w", o.Feature, err)
	}

	var succeeded, failed atomic.Int64
	var isStopped atomic.Bool
	var callers sync.WaitGroup
	var r result
	for _, operate := range operations {
		callers.Add(1)
		go func() {
			defer callers.Done()
			for !isStopped.Load() {
				err := operate()
				if err == nil {
					succeeded.Add(1)
					continue
				}
				if failed.Add(1) == 1 {
					r.FirstError = err.Error()
				}
				time.Sleep(20 * time.Millisecond)
			}
		}()
	}

	time.Sleep(duration(o.WarmUpSeconds))
	fmt.Println("begin")
	start, before := time.Now(), succeeded.Load()
	time.Sleep(duration(o.Seconds))
	r.Operations, r.Seconds = succeeded.Load()-before, time.Since(start).Seconds()
	fmt.Println("end")
	isStopped.Store(true)
	callers.Wait()
	r.Errors = failed.Load()
	return r, nil
}

func duration(seconds float64) time.Duration {
	return time.Duration(seconds * float64(time.Second))
}

func expect(what string, got, want int) error {
	if got != want {
		return fmt.Errorf("%s is %d instead of %d", what, got, want)
	}
	return nil
}
