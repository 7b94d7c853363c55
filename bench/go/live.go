package main

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"
)

const sentAt = 24

// Measures the latency of live traffic, like clients/LiveMeasure.ts.
type latencies struct {
	isReading bool
	ms        []float64
}

// Records the latency of a message. Returns false for a warm-up message, which does not count.
func (l *latencies) add(value []byte) bool {
	if !l.isReading {
		l.isReading = true
		fmt.Println("reading")
	}
	sentAtMs := math.Float64frombits(binary.LittleEndian.Uint64(value[sentAt:]))
	if sentAtMs != 0 {
		l.ms = append(l.ms, float64(time.Now().UnixMicro())/1000-sentAtMs)
	}
	return sentAtMs != 0
}

func (l *latencies) percentiles() map[string]float64 {
	slices.Sort(l.ms)
	last := len(l.ms) - 1
	return map[string]float64{"p50": l.ms[last/2], "p99": l.ms[last*99/100], "max": l.ms[last]}
}
