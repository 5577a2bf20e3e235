package kafka

// followerTuning shortens the write pauses of a restart. A follower that fetches from a new leader too early waits for
// the backoff, and it fetches a moved partition only after its pending fetch from that leader has returned.
var followerTuning = []setting{
	{key: fetchBackoffKey, value: "50", needs: Listeners}, // Kafka 0.8 has no backoff
	{key: "replica.fetch.wait.max.ms", value: "100", needs: Listeners},
}

// tuning returns the rows of followerTuning that a broker gets.
func (s Spec) tuning() []setting {
	if s.Plain || s.Adopt {
		return nil
	}
	return followerTuning
}

// tuningLines returns the lines of followerTuning that the user does not override, each followed by end.
func (s Spec) tuningLines(end string) (lines []string) {
	for _, row := range followerTuning {
		if _, given := s.Config[row.key]; !given {
			lines = append(lines, row.key+"="+row.value+end)
		}
	}
	return lines
}
