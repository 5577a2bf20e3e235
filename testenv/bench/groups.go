package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/remote"
)

const (
	numGroups       = 500
	groupPartitions = 100
	groupTopic      = "bench-groups"
	// The targets: a fifth of the time of Kafka's tool, and 256 MB.
	groupSpeedup   = 5
	groupMebibytes = 256e6 / (1 << 20)
)

// measureGroups compares ops group lag with Kafka's tool, on one local broker.
func measureGroups(ctx context.Context, l *lab) (findings, error) {
	software, err := linked(ctx, "kafka", "4.4.0")
	if err != nil {
		return findings{}, err
	}
	stop, err := l.startBroker(ctx)
	if err != nil {
		return findings{}, err
	}
	defer stop()
	if err := rollout.Wait(ctx, commandTimeout, func(context.Context) error { return commitGroups(l.broker) }, nil); err != nil {
		return findings{}, err
	}
	file, err := localInventory(l)
	if err != nil {
		return findings{}, err
	}
	ours := timing(fmt.Sprintf("`ops group lag`: %d groups on %d partitions each", numGroups, groupPartitions), 0)
	memory := &measurement{work: "… peak RSS", unit: mebibytes, limit: groupMebibytes}
	theirs := slower("… `kafka-consumer-groups.sh --all-groups --describe`", ours, groupSpeedup)
	commands := map[*measurement][]string{
		ours: {"bin/ops", "group", "lag", "--inventory", file, "--slow", scaleSlowness},
		theirs: {"java", "-cp", software + "/libs/*", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
			"--bootstrap-server", l.broker, "--timeout", "120000", "--all-groups", "--describe"},
	}
	for _, m := range alternate(ours, theirs) {
		output, used, err := project{dir: ".", timeout: commandTimeout}.run(ctx, commands[m][0], commands[m][1:]...)
		if err != nil {
			return findings{}, err
		}
		if rows := strings.Count(output, " "+groupTopic); rows != numGroups*groupPartitions {
			return findings{}, fmt.Errorf("%s printed %d partitions, expected %d", commands[m][0], rows, numGroups*groupPartitions)
		}
		if m.add(used.took); m == ours {
			memory.values = append(memory.values, used.mebibytes())
		}
		fmt.Fprintf(l.progress, "  %s: %s (load average %s)\n", m.work, used, loadAverage())
	}
	return findings{[]*measurement{ours, memory, theirs}, []string{"One Kafka 4.4.0 broker runs on the same host, and the groups have no members."}}, nil
}

// commitGroups creates the topic and the groups. It fails until the coordinator is ready, and can be repeated.
func commitGroups(address string) error {
	config := sarama.NewConfig()
	config.Version = sarama.V3_0_0_0
	client, err := sarama.NewClient([]string{address}, config)
	if err != nil {
		return err
	}
	defer client.Close()
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		return err
	}
	err = admin.CreateTopic(groupTopic, &sarama.TopicDetail{NumPartitions: groupPartitions, ReplicationFactor: 1}, false)
	if err != nil && !errors.Is(err, sarama.ErrTopicAlreadyExists) {
		return err
	}
	coordinator, err := client.Coordinator("group-0") // the only broker
	if err != nil {
		return err
	}
	for i := range numGroups {
		request := sarama.NewOffsetCommitRequest(config, fmt.Sprint("group-", i))
		for id := range int32(groupPartitions) {
			request.AddBlockWithLeaderEpoch(groupTopic, id, 0, -1, 0, "")
		}
		response, err := coordinator.CommitOffset(request)
		if err != nil {
			return err
		}
		for _, code := range response.Errors[groupTopic] {
			if code != sarama.ErrNoError {
				return code
			}
		}
	}
	return nil
}

// localInventory writes an inventory file for the local broker, whose machine has no SSH server.
func localInventory(l *lab) (file string, _ error) {
	closed, err := freeAddress()
	if err != nil {
		return "", err
	}
	ssh, broker := netip.MustParseAddrPort(closed), netip.MustParseAddrPort(l.broker)
	host := remote.Host{Name: "local", Address: ssh.Addr().String(), Port: int(ssh.Port()), User: "nobody", Password: "unused", InsecureIgnoreHostKey: true}
	text, err := json.Marshal(inventory.Cluster{
		Name: stack, Machines: []inventory.Machine{{Name: host.Name, Host: host, Address: broker.Addr().String()}},
		Kafka: &inventory.Kafka{Version: "4.4.0", Mode: "kraft", Brokers: map[string]int32{host.Name: 1}, Port: int(broker.Port())},
	})
	if err != nil {
		return "", err
	}
	file = filepath.Join(l.dir, "inventory.json")
	return file, os.WriteFile(file, text, 0o600)
}
