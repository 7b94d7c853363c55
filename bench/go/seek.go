package main

import (
	"encoding/json"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Closes sent when the client has written its first fetch request.
type firstFetch struct {
	once sync.Once
	sent chan struct{}
}

func (f *firstFetch) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == fetchKey {
		f.once.Do(func() { close(f.sent) })
	}
}

// Waits at the end of a topic with one partition, and times a seek to its start, like clients/connectorSeek.ts.
func measureSeek(broker, topic string, count int, idleMs string) error {
	idle, err := time.ParseDuration(idleMs + "ms")
	if err != nil {
		return err
	}
	fetch := firstFetch{sent: make(chan struct{})}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(broker), kgo.ConsumeTopics(topic),
		kgo.ConsumeStartOffset(kgo.NewOffset().AtEnd()), kgo.WithHooks(&fetch))
	if err != nil {
		return err
	}
	defer client.Close()
	// SetOffsets ignores a partition that the client has not begun to read.
	<-fetch.sent
	time.Sleep(idle)
	var first start
	var result report
	first.begin()
	client.SetOffsets(map[string]map[int32]kgo.EpochOffset{topic: {0: {Epoch: -1, Offset: 0}}})
	if err := result.read(client, count, func(record *kgo.Record) { result.add(record.Value) }, &first); err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}
