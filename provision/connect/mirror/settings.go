package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/message/phrase"
)

// settings holds the effective settings of a topic.
type settings map[string]*sarama.ConfigEntry

func (s settings) value(key string) string {
	if entry := s[key]; entry != nil {
		return entry.Value
	}
	return ""
}

func (s settings) compacts() bool { return strings.Contains(s.value("cleanup.policy"), "compact") }

func (s settings) assignsTime() bool { return s.value("message.timestamp.type") == "LogAppendTime" }

// unlimited is the retention of a topic that keeps its records.
const unlimited = math.MaxInt64

// cleanupPolicy returns the policy under which a retention or compaction setting is in effect.
func cleanupPolicy(key string) string {
	if strings.HasPrefix(key, "retention.") {
		return "delete"
	}
	return "compact"
}

// retention returns the value of a retention or compaction setting, if it is in effect.
func (s settings) retention(key string) int64 {
	n, err := strconv.ParseInt(s.value(key), 10, 64)
	if err != nil || n < 0 || !strings.Contains(s.value("cleanup.policy"), cleanupPolicy(key)) {
		return unlimited
	}
	return n
}

// settingProblems describes the harmful settings of the copies that are not blocked for another reason.
func (o observation) settingProblems() (all []string) {
	for name := range o.source.topics {
		if o.copies[name].TargetID != "" && o.topicProblem(name) == "" {
			all = append(all, o.harmfulSettings(name)...)
		}
	}
	return all
}

// harmfulSettings describes the settings with which a copy deletes or changes, now or later, what its source keeps.
func (o observation) harmfulSettings(name string) (all []string) {
	here := o.target.topics[name].settings
	if here == nil {
		all = append(all, fmt.Sprintf("the settings of %s in this cluster are unknown", name))
	}
	if here.assignsTime() {
		all = append(all, fmt.Sprintf("topic %s has message.timestamp.type=LogAppendTime in this cluster, so it overwrites the records' timestamps; "+
			"change it in the topic's declaration, or run `ops topic alter %[1]s --config message.timestamp.type=CreateTime`", name))
	}
	source, known := o.source.topics[name]
	for _, key := range []string{"retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms"} {
		needed := source.settings.retention(key)
		if !known || here.retention(key) >= needed {
			continue
		} else if needed == unlimited && cleanupPolicy(key) == "delete" {
			needed = -1
		}
		all = append(all, fmt.Sprintf("topic %s has %s=%s in this cluster, so it deletes records that the source keeps; "+
			"raise it in the topic's declaration, or run `ops topic alter %[1]s --config %[2]s=%[4]d`", name, key, here.value(key), needed))
	}
	return all
}

// describeSettings omits the topics whose settings the client may not describe.
func describeSettings(client sarama.Client, topics []string) (map[string]settings, error) {
	const topicsPerRequest = 500
	all := map[string]settings{}
	for some := range slices.Chunk(topics, topicsPerRequest) {
		request, b := &sarama.DescribeConfigsRequest{Version: 2}, client.LeastLoadedBroker()
		if b == nil {
			return nil, sarama.ErrOutOfBrokers
		}
		for _, name := range some {
			request.Resources = append(request.Resources, &sarama.ConfigResource{Type: sarama.TopicResource, Name: name})
		}
		response, err := b.DescribeConfigs(request)
		if err != nil {
			return nil, fmt.Errorf("describe topic settings on %s: %w", b.Addr(), err)
		}
		for _, r := range response.Resources {
			if r.ErrorCode != 0 {
				continue
			}
			all[r.Name] = settings{}
			for _, entry := range r.Configs {
				all[r.Name][entry.Name] = entry
			}
		}
	}
	return all, nil
}

// setting is one value of a topic setting.
type setting struct{ key, value string }

// rejectedSettings describes the settings of the source's topics that the target does not accept. It changes nothing.
func rejectedSettings(m connector.Mirror, source, target sarama.Client, topics []string) (warnings []string, _ error) {
	all, err := describeSettings(source, topics)
	if err != nil {
		return nil, err
	}
	users, copies := map[setting][]string{}, m.CopiesSetting()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for key, e := range all[name] {
			if !e.ReadOnly && !e.Sensitive && copies(key, e.Source == sarama.SourceDefault || e.Source == sarama.SourceStaticBroker) {
				users[setting{key, e.Value}] = append(users[setting{key, e.Value}], name)
			}
		}
	}
	distinct := slices.SortedFunc(maps.Keys(users), func(a, b setting) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.value, b.value)) })
	reasons, err := validateSettings(target, distinct)
	for _, s := range distinct {
		if reason, rejected := reasons[s]; rejected {
			warnings = append(warnings, fmt.Sprintf("mirror %s does not copy %s of %s, because this cluster rejects it: %s",
				m.Name, rest.Summarize(s.key+"="+s.value), phrase.JoinTruncated(users[s], shownTopics), rest.Summarize(reason)))
		}
	}
	return warnings, err
}

// validateSettings returns the cluster's objection to each setting that it rejects.
func validateSettings(client sarama.Client, all []setting) (map[setting]string, error) {
	if len(all) == 0 {
		return nil, nil
	}
	name := func(i int) string { return fmt.Sprintf("__weir_mirror_validation.%d", i) }
	request := &sarama.CreateTopicsRequest{Version: 2, ValidateOnly: true, Timeout: ResponseTimeout, TopicDetails: map[string]*sarama.TopicDetail{}}
	for i, s := range all {
		request.TopicDetails[name(i)] = &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1, ConfigEntries: map[string]*string{s.key: &s.value}}
	}
	controller, err := client.Controller()
	if err != nil {
		return nil, err
	}
	response, err := controller.CreateTopics(request)
	if err != nil {
		return nil, fmt.Errorf("validate topic settings: %w", err)
	}
	reasons := map[setting]string{}
	for i, s := range all {
		if e := response.TopicErrors[name(i)]; e != nil && errors.Is(e.Err, sarama.ErrInvalidConfig) {
			reasons[s] = *cmp.Or(e.ErrMsg, new(e.Err.Error()))
		}
	}
	return reasons, nil
}
