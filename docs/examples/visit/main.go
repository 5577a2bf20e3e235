// Command visit sends one visit to the calculator's topic. Its arguments are the bootstrap servers and the page.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: visit HOST:PORT,... PAGE")
	}
	config := sarama.NewConfig()
	config.Producer.Idempotent, config.Net.MaxOpenRequests = true, 1 // a retry must not count twice
	config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
	producer, err := sarama.NewSyncProducer(strings.Split(os.Args[1], ","), config)
	if err != nil {
		log.Fatal(err)
	}
	if err := errors.Join(send(producer, os.Args[2], 1, 30*time.Second, 1), producer.Close()); err != nil {
		log.Fatal(err)
	}
}

func send(producer sarama.SyncProducer, page string, clicks int, stay time.Duration, like int) error {
	visit := fmt.Sprintf("%s|%d|%f|%d", strings.ReplaceAll(page, "|", "%7C"), clicks, stay.Minutes(), like)
	_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "user-behavior-topic", Value: sarama.StringEncoder(visit)})
	return err
}
