// A worker as the documentation of nats.go shows it, in a loop that restarts it after any failure. It prints "sent" and
// "received" with the payload of each acknowledged and each delivered message.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const interval = 20 * time.Millisecond

func main() {
	nc, err := nats.Connect(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	js, err := jetstream.New(nc, jetstream.WithDefaultTimeout(time.Second))
	if err != nil {
		log.Fatal(err)
	}
	for run := 1; ; run++ {
		fmt.Println("restart", work(js, run))
		time.Sleep(interval)
	}
}

func work(js jetstream.JetStream, run int) error {
	ctx := context.Background()
	stream, err := js.CreateOrUpdateStream(ctx, jetstream.StreamConfig{
		Name: "ORDERS", Subjects: []string{"ORDERS.*"}, Retention: jetstream.InterestPolicy, Replicas: 3,
	})
	if err != nil {
		return err
	}
	consumer, err := stream.CreateOrUpdateConsumer(ctx, jetstream.ConsumerConfig{
		Durable: "worker", DeliverPolicy: jetstream.DeliverNewPolicy, AckWait: 2 * time.Second,
	})
	if err != nil {
		return err
	}
	consuming, err := consumer.Consume(func(message jetstream.Msg) {
		fmt.Println("received", string(message.Data()))
		message.Ack()
	})
	if err != nil {
		return err
	}
	defer consuming.Stop()
	for count := 1; ; count++ {
		payload := fmt.Sprintf("live%d.%d", run, count)
		if _, err := js.Publish(ctx, "ORDERS.live", []byte(payload)); err != nil {
			return err
		}
		fmt.Println("sent", payload)
		time.Sleep(interval)
	}
}
