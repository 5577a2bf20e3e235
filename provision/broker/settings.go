package broker

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	"github.com/IBM/sarama"
)

// The settings that slow a move of replicas down: of brokers how much, of topics whom
// (KIP-73). They belong to that move.
const (
	LeaderRate       = "leader.replication.throttled.rate"
	FollowerRate     = "follower.replication.throttled.rate"
	LeaderReplicas   = "leader.replication.throttled.replicas"
	FollowerReplicas = "follower.replication.throttled.replicas"
	// DiskRate is for what a broker copies between its own disks.
	DiskRate = "replica.alter.log.dirs.io.max.bytes.per.second"
	// Cordoned has the disks of a broker that get no new partitions (KIP-1066), "*" for all.
	Cordoned = "cordoned.log.dirs"
)

// BrokerThrottles and TopicThrottles are those that brokers and topics have.
var (
	BrokerThrottles = []string{LeaderRate, FollowerRate, DiskRate}
	TopicThrottles  = []string{LeaderReplicas, FollowerReplicas}
)

// Subject identifies the topic or broker that settings belong to, or all brokers: theirs
// apply to brokers without own settings. Make it with Topic, One or All.
type Subject struct {
	kind sarama.ConfigResourceType
	// Name is the topic's, or the broker's id.
	Name string
}

// Topic is a topic as a subject.
func Topic(name string) Subject { return Subject{sarama.TopicResource, name} }

// One is one broker as a subject.
func One(id int32) Subject { return Subject{sarama.BrokerResource, strconv.Itoa(int(id))} }

// All are all brokers as a subject.
func All() Subject { return Subject{sarama.BrokerResource, ""} }

func (s Subject) String() string {
	switch {
	case s.kind == sarama.TopicResource:
		return "topic " + s.Name
	case s.Name == "":
		return "all brokers"
	}
	return "broker " + s.Name
}

// Question asks for the settings of a subject: those of the names, or all.
type ConfigQuery struct {
	Subject Subject
	Names   []string
}

// Answer holds a subject's settings, or the error with which the broker refused them.
type ConfigResult struct {
	Subject  Subject
	Settings []*sarama.ConfigEntry
	Err      error
}

// settingsVersion is the request that tells where a setting comes from, and that every
// broker since 2.0 answers.
const settingsVersion = 2

// Settings asks a broker for the settings of several subjects at once, and returns an
// answer for each question, in their order. A broker tells its own alone.
func Settings(b *sarama.Broker, queries ...ConfigQuery) ([]ConfigResult, error) {
	if len(queries) == 0 {
		return nil, nil
	}
	request := &sarama.DescribeConfigsRequest{Version: settingsVersion, IncludeSynonyms: true}
	for _, q := range queries {
		request.Resources = append(request.Resources, &sarama.ConfigResource{Type: q.Subject.kind, Name: q.Subject.Name, ConfigNames: q.Names})
	}
	response, err := b.DescribeConfigs(request)
	if err != nil {
		return nil, err
	}
	bySubject := map[Subject]ConfigResult{}
	for _, r := range response.Resources {
		a := ConfigResult{Subject: Subject{r.Type, r.Name}, Settings: r.Configs}
		if code := sarama.KError(r.ErrorCode); code != sarama.ErrNoError {
			a.Err = &RefusedError{Of: a.Subject, Reason: r.ErrorMsg, Err: code}
		}
		bySubject[a.Subject] = a
	}
	results := make([]ConfigResult, len(queries))
	for i, q := range queries {
		a, ok := bySubject[q.Subject]
		if !ok {
			a = ConfigResult{Subject: q.Subject, Err: fmt.Errorf("settings of %s: %w", q.Subject, sarama.ErrIncompleteResponse)}
		}
		results[i] = a
	}
	return results, nil
}

// SettingsOf is Settings for one subject; a refusal is an error.
func SettingsOf(b *sarama.Broker, s Subject, names ...string) ([]*sarama.ConfigEntry, error) {
	results, err := Settings(b, ConfigQuery{s, names})
	if err != nil {
		return nil, err
	}
	return results[0].Settings, results[0].Err
}

// Made are the settings that were made for each of the topics; defaults are not among them.
func TopicOverrides(b *sarama.Broker, topics ...string) ([]map[string]string, error) {
	queries := make([]ConfigQuery, len(topics))
	for i, name := range topics {
		queries[i].Subject = Topic(name)
	}
	results, err := Settings(b, queries...)
	overrides := make([]map[string]string, len(results))
	for i, a := range results {
		err = errors.Join(err, a.Err)
		overrides[i] = map[string]string{}
		for _, c := range a.Settings {
			if c.Source == sarama.SourceTopic {
				overrides[i][c.Name] = c.Value
			}
		}
	}
	return overrides, err
}

// Change lists changes to settings while brokers run: some are set, others are unset, so
// that the value in force without them applies again.
type Change struct {
	Set   map[string]string
	Unset []string
}

// Alter makes a change; with try the broker only validates it. A change of one broker's
// settings is sent to that broker, any other to any broker. The error is a *RefusedError
// where it answers.
func Alter(b *sarama.Broker, s Subject, c Change, validateOnly bool) error {
	entries := map[string]sarama.IncrementalAlterConfigsEntry{}
	for k, v := range c.Set {
		entries[k] = sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &v}
	}
	for _, k := range c.Unset {
		entries[k] = sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationDelete}
	}
	response, err := b.IncrementalAlterConfigs(&sarama.IncrementalAlterConfigsRequest{
		Version: 1, ValidateOnly: validateOnly,
		Resources: []*sarama.IncrementalAlterConfigsResource{{Type: s.kind, Name: s.Name, ConfigEntries: entries}},
	})
	if err != nil {
		return err
	}
	for _, r := range response.Resources {
		if code := sarama.KError(r.ErrorCode); code != sarama.ErrNoError {
			return &RefusedError{Of: s, Reason: r.ErrorMsg, Err: code}
		}
	}
	return nil
}

// AlterByAny is Alter by whichever broker the client has at hand, for what is not about
// one broker: each of them sees to it.
func AlterByAny(client sarama.Client, s Subject, c Change) error {
	b := client.LeastLoadedBroker()
	if b == nil {
		return sarama.ErrOutOfBrokers
	}
	_ = b.Open(client.Config()) // one that is open stays so; what fails shows when it is asked
	return Alter(b, s, c, false)
}

// RefusedError says why a broker does not take a change, or does not tell settings.
type RefusedError struct {
	Of     Subject
	Reason string
	Err    error
}

func (e *RefusedError) Error() string {
	return fmt.Sprintf("%s refuses: %s", e.Of, cmp.Or(e.Reason, e.Err.Error()))
}

func (e *RefusedError) Unwrap() error { return e.Err }

// logDirsVersion tells sizes of file systems too (KIP-827, 3.3); older brokers are asked
// by the newest request that they know.
const logDirsVersion = 4

// LogDirs asks a broker for its log directories, with its replicas of the topics, or of
// all where none is named.
func LogDirs(b *sarama.Broker, of ...sarama.DescribeLogDirsRequestTopic) ([]sarama.DescribeLogDirsResponseDirMetadata, error) {
	response, err := b.DescribeLogDirs(&sarama.DescribeLogDirsRequest{Version: logDirsVersion, DescribeTopics: of})
	if err != nil {
		return nil, err
	}
	if response.ErrorCode != sarama.ErrNoError {
		return nil, response.ErrorCode
	}
	return response.LogDirs, nil
}
