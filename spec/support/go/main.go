// Kafka programs for the specs: group members that use Sarama or franz-go, and a kfake cluster. Each prints its events
// as lines on stdout, and exits when stdin ends.
package main

import (
	"bufio"
	"context"
	"log"
	"os"
)

var out = log.New(os.Stdout, "", 0)

type member struct {
	brokers, group, topic, clientID, strategy string
}

func main() {
	if os.Args[1] == "kfake" {
		runKfake(bufio.NewScanner(os.Stdin))
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		bufio.NewScanner(os.Stdin).Scan()
		stop()
	}()
	run := map[string]func(context.Context, member){"sarama": runSarama, "franz-go": runFranz}[os.Args[1]]
	run(ctx, member{os.Args[2], os.Args[3], os.Args[4], os.Args[5], os.Args[6]})
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
