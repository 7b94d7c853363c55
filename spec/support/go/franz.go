package main

import (
	"context"
	"log"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func runFranz(ctx context.Context, m member) {
	report := func(change string) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, client *kgo.Client, partitions map[string][]int32) {
			if change == "revoked" {
				if err := client.CommitMarkedOffsets(context.Background()); err != nil {
					log.Println(err)
				}
			}
			for _, partition := range partitions[m.topic] {
				out.Println(change, partition)
			}
		}
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(m.brokers, ",")...),
		kgo.ClientID(m.clientID),
		kgo.ConsumerGroup(m.group),
		kgo.ConsumeTopics(m.topic),
		kgo.HeartbeatInterval(500*time.Millisecond),
		kgo.FetchMaxWait(500*time.Millisecond),
		kgo.Balancers(map[string]kgo.GroupBalancer{
			"range":              kgo.RangeBalancer(),
			"roundrobin":         kgo.RoundRobinBalancer(),
			"sticky":             kgo.StickyBalancer(),
			"cooperative-sticky": kgo.CooperativeStickyBalancer(),
		}[m.strategy]),
		kgo.AutoCommitMarks(),
		kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(report("assigned")),
		kgo.OnPartitionsRevoked(report("revoked")),
	)
	check(err)
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
			out.Println("message", record.Partition, record.Offset, string(record.Value))
			client.MarkCommitRecords(record)
		})
		client.AllowRebalance()
	}
	client.Close()
}
