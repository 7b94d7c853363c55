package main

import (
	"context"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

type handler struct{}

func (handler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	out.Println("assigned", claim.Partition())
	defer out.Println("revoked", claim.Partition())
	for message := range claim.Messages() {
		out.Println("message", message.Partition, message.Offset, string(message.Value))
		session.MarkMessage(message, "")
	}
	return nil
}

func runSarama(ctx context.Context, m member) {
	config := sarama.NewConfig()
	config.Version = sarama.V3_9_0_0
	config.ClientID = m.clientID
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Group.Session.Timeout = 30 * time.Second
	config.Consumer.Group.Heartbeat.Interval = 500 * time.Millisecond
	config.Consumer.Group.Rebalance.Retry.Backoff = 200 * time.Millisecond
	config.Consumer.Group.Rebalance.Retry.Max = 100
	config.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{map[string]sarama.BalanceStrategy{
		"range":              sarama.NewBalanceStrategyRange(),
		"roundrobin":         sarama.NewBalanceStrategyRoundRobin(),
		"sticky":             sarama.NewBalanceStrategySticky(),
		"cooperative-sticky": sarama.NewBalanceStrategyCooperativeSticky(),
	}[m.strategy]}
	group, err := sarama.NewConsumerGroup(strings.Split(m.brokers, ","), m.group, config)
	check(err)
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{m.topic}, handler{}); err != nil && ctx.Err() == nil {
			out.Println("error", err)
			time.Sleep(time.Second)
		}
	}
	check(group.Close())
}
