// Command load puts one row of the benchmark on etcd. Its argument is the job in JSON.
//
// It prints one line when the window opens, and the counts in JSON when it closes. Then it waits
// for the end of its input, so that the caller can read the processor time before the clean-up.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	atOnce       = 100
	leaseSeconds = 3600
	nodePrefix   = "/ensemble-bench/node-"
)

var ctx = context.Background()

// job has the fields of a row in rows.ts, its timing, and the way to the servers.
type job struct {
	Kind, Mix                                             string
	ConnectionCount, PipelineDepth, NodeCount, ValueBytes int
	ReadRatio, PerSecond, WarmUpMs, MeasureMs             float64
	Endpoints                                             []string
	Keys, Trusted                                         string
}

// session is a connection of its own, and a lease.
type session struct {
	*etcd.Client
	lease etcd.LeaseID
}

type run struct {
	job
	meter
	sessions []session
	nodes    []string
	value    string
}

func main() {
	log.SetFlags(0)
	// The servers need the cores more than this program needs to be small.
	debug.SetGCPercent(800)
	expect("arguments", len(os.Args)-1, 1)
	var r run
	check(json.Unmarshal([]byte(os.Args[1]), &r.job))
	switch r.Kind {
	case "sessions":
		r.during(r.openSessions)
	case "loop":
		r.prepare()
		r.closedLoop()
	case "rate":
		r.prepare()
		r.warmUpAndMeasure(r.offer)
	case "watches":
		r.prepare()
		r.warmUpAndMeasure(r.watch())
	default:
		log.Fatalf("unknown kind of load %q", r.Kind)
	}
	forEach(len(r.sessions), func(at int) {
		must(r.sessions[at].Revoke(ctx, r.sessions[at].lease))
	})
}

func (r *run) openSessions() {
	config := etcd.Config{Logger: zap.NewNop()}
	if r.Keys != "" {
		files := transport.TLSInfo{CertFile: r.Keys, KeyFile: r.Keys, TrustedCAFile: r.Trusted}
		config.TLS = must(files.ClientConfig())
	}
	r.sessions = make([]session, r.ConnectionCount)
	forEach(r.ConnectionCount, func(at int) {
		r.timed(func() {
			own := config
			own.Endpoints = []string{r.Endpoints[at%len(r.Endpoints)]}
			client := must(etcd.New(own))
			r.sessions[at] = session{client, must(client.Grant(ctx, leaseSeconds)).ID}
		})
	})
}

// prepare opens the sessions, and writes the nodes.
func (r *run) prepare() {
	r.openSessions()
	r.value = strings.Repeat("e", r.ValueBytes)
	r.nodes = make([]string, r.NodeCount)
	forEach(r.NodeCount, func(at int) {
		r.nodes[at] = fmt.Sprintf("%s%06d", nodePrefix, at)
		must(r.sessions[0].Put(ctx, r.nodes[at], r.value))
	})
	// A linearizable read waits until its server has caught up.
	forEach(min(len(r.sessions), len(r.Endpoints)), func(at int) {
		must(r.sessions[at].Get(ctx, r.nodes[0]))
	})
}

func forEach(count int, work func(at int)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range atOnce {
		workers.Go(func() {
			for at := int(next.Add(1)); at <= count; at = int(next.Add(1)) {
				work(at - 1)
			}
		})
	}
	workers.Wait()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func expect(what string, got, wanted int) {
	if got != wanted {
		log.Fatalf("got %d %s, expected %d", got, what, wanted)
	}
}
