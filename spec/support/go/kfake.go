package main

import (
	"bufio"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kfake"
)

// Runs a kfake cluster and prints the addresses of its brokers. For each input line "TOPIC PARTITIONS", it creates that
// topic and prints its name.
func runKfake(commands *bufio.Scanner) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(2))
	check(err)
	defer cluster.Close()
	out.Println(strings.Join(cluster.ListenAddrs(), ","))
	for commands.Scan() {
		var topic string
		var partitions int32
		_, err := fmt.Sscan(commands.Text(), &topic, &partitions)
		check(err)
		check(cluster.CreateTopic(topic, partitions, nil))
		out.Println(topic)
	}
}
