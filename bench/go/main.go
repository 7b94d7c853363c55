// Reads COUNT messages with franz-go and prints a report, like java/ConsumerClient.java.
// Arguments: BROKER TOPIC GROUP COUNT backlog|live|seek-after-MS.
package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The results of one run, which are printed as JSON. The field names must match ClientReport in clients/job.ts.
type report struct {
	Messages    int     `json:"messages"`
	Checksum    int32   `json:"checksum"`
	TookMs      float64 `json:"tookMs"`
	SteadyCpuMs float64 `json:"steadyCpuMs"`
	CpuMs       float64 `json:"cpuMs"`
	MaxRssBytes int64   `json:"maxRssBytes"`

	LatencyMs map[string]float64 `json:"latencyMs,omitempty"`
}

// Counts a value and adds it to the checksum, like clients/Measure.ts.
func (r *report) add(value []byte) {
	word := binary.LittleEndian.Uint32
	mixed := (word(value[9:])*31 + word(value[13:])) * 0x9e3779b1
	at := (mixed >> 8) % uint32(len(value)-3)
	r.Checksum += int32(mixed^word(value[at:])) + int32(len(value))
	r.Messages++
}

const fetchKey = 1

// The time at which the first fetch response arrived. franz-go decodes the whole response before it delivers a message,
// so a clock that started with the first message would miss the decoding.
type start struct {
	once  sync.Once
	at    time.Time
	cpuMs float64
}

func (s *start) begin() {
	s.once.Do(func() { s.at, s.cpuMs = time.Now(), cpuMs() })
}

func (s *start) OnBrokerRead(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == fetchKey {
		s.begin()
	}
}

// Passes each record to add until the report has counted count messages, and then stops the clock.
func (r *report) read(client *kgo.Client, count int, add func(*kgo.Record), first *start) error {
	for r.Messages < count {
		fetches := client.PollFetches(context.Background())
		if err := fetches.Err(); err != nil {
			return err
		}
		fetches.EachRecord(add)
	}
	r.TookMs = time.Since(first.at).Seconds() * 1000
	r.CpuMs = cpuMs()
	r.SteadyCpuMs = r.CpuMs - first.cpuMs
	r.MaxRssBytes = maxRssBytes()
	return nil
}

func run(args []string) error {
	if len(args) != 5 {
		return errors.New("expected the arguments BROKER TOPIC GROUP COUNT backlog|live|seek-after-MS")
	}
	count, err := strconv.Atoi(args[3])
	if err != nil {
		return err
	}
	if idleMs, isSeek := strings.CutPrefix(args[4], "seek-after-"); isSeek {
		return measureSeek(args[0], args[1], count, idleMs)
	}
	var first start
	var result report
	var live latencies
	// No start offset is needed for a backlog, because franz-go starts a new group at the earliest offset by default.
	option, add := kgo.WithHooks(&first), func(record *kgo.Record) { result.add(record.Value) }
	if args[4] == "live" {
		option = kgo.ConsumeStartOffset(kgo.NewOffset().AtEnd())
		add = func(record *kgo.Record) {
			if live.add(record.Value) {
				first.begin()
				result.add(record.Value)
			}
		}
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(args[0]), kgo.ConsumeTopics(args[1]), kgo.ConsumerGroup(args[2]), option)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := result.read(client, count, add, &first); err != nil {
		return err
	}
	if live.isReading {
		result.LatencyMs = live.percentiles()
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}
