package configdef

import (
	"regexp"
	"strconv"
	"strings"
)

var (
	// keepsData matches the limits that keep records, offsets or replicas longer when they are raised.
	keepsData = regexp.MustCompile(`retention\.(ms|minutes|hours|bytes)$|compaction\.lag\.ms$|^(log\.)?segment\.(ms|bytes)$|^log\.roll\.(ms|hours)$|` +
		`^min\.insync\.replicas$|\.id\.expiration\.ms$`)
	// dataSwitches matches the other settings that decide when records are deleted or can be lost.
	dataSwitches = regexp.MustCompile(`cleanup\.policy$|message\.timestamp\.type$|^unclean\.leader\.election\.enable$|^delete\.topic\.enable$|` +
		`^remote\.(log\.)?storage\.(system\.)?enable$|^remote\.log\.(delete\.on\.disable|copy\.disable)$|^min\.cleanable\.dirty\.ratio$|^log\.cleaner\.(enable|min\.cleanable\.ratio)$`)
	accessSettings = regexp.MustCompile(`^super\.users$|^allow\.everyone\.if\.no\.acl\.found$|^authorizer\.class\.name$|principal\.builder\.class$|` +
		`sasl\.enabled\.mechanisms$|ssl\.client\.auth$|ssl\.principal\.mapping\.rules$`)
	tuningSettings = regexp.MustCompile(`(^|\.)(threads|thread\.pool\.size|compression|backoff)(\.|$)|buffer\.(bytes|size)$|^queued\.max\.|` +
		`fetch\.(response\.)?(min|max)\.bytes$|^(max\.message|message\.max|socket\.request\.max)\.bytes$|^(log\.)?(preallocate|index\.interval\.bytes)$|` +
		`^num\.(partitions|replica\.fetchers)$|^group\.initial\.rebalance\.delay\.ms$|^auto\.leader\.rebalance\.enable$`)
)

// AffectsData reports whether a broker or topic setting decides when records or offsets expire, or whether they can be
// lost.
func AffectsData(name string) bool {
	return keepsData.MatchString(name) || dataSwitches.MatchString(name)
}

// AffectsAccess reports whether a broker setting decides who is authenticated or authorized.
func AffectsAccess(name string) bool { return accessSettings.MatchString(name) }

// IsTuning reports whether a setting that Kafka defines is known to affect only performance or the size of requests.
func IsTuning(name string) bool { return tuningSettings.MatchString(name) }

// KeepsMore reports whether changing a setting certainly keeps at least as much data as before. It is false if either
// value is unset, because the effective value is then known only to the cluster.
func KeepsMore(name, from, to string) bool {
	was, errWas := strconv.ParseInt(strings.TrimSpace(from), 10, 64)
	now, errNow := strconv.ParseInt(strings.TrimSpace(to), 10, 64)
	if errWas != nil || errNow != nil || !keepsData.MatchString(name) {
		return false
	}
	// For a retention, -1 means no limit. A local retention of -2 means the topic's total retention.
	return now == -1 && strings.Contains(name, "retention") || was >= 0 && now >= was
}
