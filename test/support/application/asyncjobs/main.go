// A client of asyncjobs, which keeps its job records in one stream and its queue in another. Every command creates the
// streams that are missing.
//
//	<url> enqueue <count>   enqueues jobs and prints their IDs
//	<url> work              processes jobs until it is stopped
//	<url> states <id>...    prints the state of each job
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"

	"github.com/choria-io/asyncjobs"
	"github.com/nats-io/nats.go"
)

func main() {
	ctx := context.Background()
	nc := must(nats.Connect(os.Args[1], nats.UseOldRequestStyle()))
	client := must(asyncjobs.NewClient(asyncjobs.NatsConn(nc)))
	switch os.Args[2] {
	case "enqueue":
		for number := range must(strconv.Atoi(os.Args[3])) {
			task := must(asyncjobs.NewTask("email", number))
			check(client.EnqueueTask(ctx, task))
			fmt.Println(task.ID)
		}
	case "work":
		router := asyncjobs.NewTaskRouter()
		check(router.HandleFunc("email", func(context.Context, asyncjobs.Logger, *asyncjobs.Task) (any, error) {
			return "sent", nil
		}))
		check(client.Run(ctx, router))
	case "states":
		for _, id := range os.Args[3:] {
			if task, err := client.LoadTaskByID(id); err != nil {
				fmt.Println(err)
			} else {
				fmt.Println(task.State)
			}
		}
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
