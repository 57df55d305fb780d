// The measured window, and its report to the caller.

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"slices"
	"sync"
	"time"
)

type meter struct {
	lock      sync.Mutex
	latencies []time.Duration
}

func (m *meter) record(due time.Time) {
	latency := time.Since(due)
	m.lock.Lock()
	defer m.lock.Unlock()
	m.latencies = append(m.latencies, latency)
}

func (m *meter) timed(operation func()) {
	start := time.Now()
	operation()
	m.record(start)
}

func (m *meter) take() []time.Duration {
	m.lock.Lock()
	defer m.lock.Unlock()
	taken := m.latencies
	m.latencies = nil
	return taken
}

// during reports the operations that end while work runs.
func (m *meter) during(work func()) {
	m.take()
	fmt.Println("open")
	work()
	latencies := m.take()
	if len(latencies) == 0 {
		log.Fatal("no operation ended in the window")
	}
	slices.Sort(latencies)
	count := float64(len(latencies))
	ms := func(quantile float64) float64 {
		return latencies[int(math.Ceil(quantile*count))-1].Seconds() * 1000
	}
	// A failed operation ends the program, so a report has no errors.
	check(json.NewEncoder(os.Stdout).Encode(map[string]float64{
		"ops": count, "errors": 0, "p50Ms": ms(0.5), "p99Ms": ms(0.99), "p999Ms": ms(0.999),
	}))
	must(io.Copy(io.Discard, os.Stdin))
}
