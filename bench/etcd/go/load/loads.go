// The loads, each in the form that is nearest to its meaning in ZooKeeper.

package main

import (
	"fmt"
	"log"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

const (
	multiParts = 10
	// etcd refuses writes when it is 5,000 behind. Further ones wait here, and the wait counts.
	inFlightMax = 2000
)

func (r *run) warmUpAndMeasure(work func(time.Duration)) {
	work(time.Duration(r.WarmUpMs) * time.Millisecond)
	r.during(func() { work(time.Duration(r.MeasureMs) * time.Millisecond) })
}

func (r *run) closedLoop() {
	var stopping atomic.Bool
	var workers sync.WaitGroup
	for _, s := range r.sessions {
		for range r.PipelineDepth {
			workers.Go(func() {
				for !stopping.Load() {
					r.step(s)
				}
			})
		}
	}
	r.warmUpAndMeasure(time.Sleep)
	stopping.Store(true)
	workers.Wait()
}

func (r *run) step(s session) {
	start := time.Now()
	switch {
	case r.Mix == "reads", r.Mix == "mixed" && rand.Float64() < r.ReadRatio:
		found := must(s.Get(ctx, r.anyNode(), etcd.WithSerializable())).Kvs
		expect("keys", len(found), 1)
		expect("bytes", len(found[0].Value), r.ValueBytes)
	case r.Mix == "writes", r.Mix == "mixed":
		must(s.Put(ctx, r.anyNode(), r.value))
	case r.Mix == "creates":
		must(s.Put(ctx, newKey(), r.value))
	case r.Mix == "locks":
		key := newKey()
		r.timed(func() { must(s.Put(ctx, key, r.value, etcd.WithLease(s.lease))) })
		start = time.Now()
		expect("deleted keys", int(must(s.Delete(ctx, key)).Deleted), 1)
	case r.Mix == "children":
		names := []etcd.OpOption{etcd.WithPrefix(), etcd.WithKeysOnly(), etcd.WithSerializable()}
		expect("keys", len(must(s.Get(ctx, nodePrefix, names...)).Kvs), r.NodeCount)
	case r.Mix == "multis":
		first := rand.N(r.NodeCount)
		puts := make([]etcd.Op, multiParts)
		for at := range puts {
			puts[at] = etcd.OpPut(r.nodes[(first+at)%r.NodeCount], r.value)
		}
		expect("results", len(must(s.Txn(ctx).Then(puts...).Commit()).Responses), multiParts)
	default:
		log.Fatalf("unknown mix %q", r.Mix)
	}
	r.record(start)
}

// offer writes at a fixed rate. A latency counts from the time when its write was due.
func (r *run) offer(length time.Duration) {
	dues := make(chan time.Time)
	var workers sync.WaitGroup
	for at := range inFlightMax {
		workers.Go(func() {
			for due := range dues {
				must(r.sessions[at%len(r.sessions)].Put(ctx, r.anyNode(), r.value))
				r.record(due)
			}
		})
	}
	gap := time.Duration(float64(time.Second) / r.PerSecond)
	start := time.Now()
	for due := start; due.Sub(start) < length; due = due.Add(gap) {
		// The same steps as the timers of the other load generator.
		for time.Now().Before(due) {
			time.Sleep(time.Millisecond)
		}
		dues <- due
	}
	close(dues)
	workers.Wait()
}

// watch lets all sessions watch one key. It returns the work that writes the key again as soon as
// all have heard of the last write.
func (r *run) watch() func(time.Duration) {
	var sent atomic.Pointer[time.Time]
	var waiting sync.WaitGroup
	forEach(len(r.sessions), func(at int) {
		responses := r.sessions[at].Watch(ctx, r.nodes[0], etcd.WithCreatedNotify())
		created := <-responses
		check(created.Err())
		go func() {
			for response := range responses {
				expect("events", len(response.Events), 1)
				r.record(*sent.Load())
				waiting.Done()
			}
		}()
	})
	return func(length time.Duration) {
		for start := time.Now(); time.Since(start) < length; {
			now := time.Now()
			sent.Store(&now)
			waiting.Add(len(r.sessions))
			must(r.sessions[0].Put(ctx, r.nodes[0], r.value))
			waiting.Wait()
		}
	}
}

func (r *run) anyNode() string {
	return r.nodes[rand.N(r.NodeCount)]
}

func newKey() string {
	return fmt.Sprintf("/ensemble-bench/new-%016x", rand.Uint64())
}
