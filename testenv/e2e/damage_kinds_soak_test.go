//go:build soak

package e2e

import (
	"encoding/json"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	provisioned "weir/provision/machine"
	"weir/provision/remote"
	"weir/testenv"
)

// damageCommands holds the command of each action.
var damageCommands = map[string]string{
	"delete": "rm -rf", "truncate": "truncate -c -s 0", "chown": "chown -h nobody:nogroup",
	"halve": `sh -c 'truncate -c -s $(($(stat -c %s "$0") / 2)) "$0"'`,
}

// damageCase is an action on one kind of file.
type damageCase struct{ action, kind string }

func (d damageCase) String() string { return d.action + strings.ReplaceAll(d.kind, "/", ":") }

// unit returns the service that uses the file.
func (d damageCase) unit() string {
	if strings.Contains(d.kind, "zookeeper") {
		return "weir-zookeeper"
	} else if strings.Contains(d.kind, "popularity") {
		return "weir-job-popularity"
	}
	return "weir-kafka"
}

// random does not depend on the other cases, so that a case can be repeated separately.
func (d damageCase) random(seed uint64) *rand.Rand {
	return rand.New(rand.NewPCG(seed, uint64(crc32.ChecksumIEEE([]byte(d.String())))))
}

var (
	replicaName  = regexp.MustCompile(`/ledger-\d+`)
	otherReplica = regexp.MustCompile(`/(__consumer|__transaction|_*weir-|user-behavior)[^/]*-\d+(/|$)`)
	transient    = regexp.MustCompile(`\.(tmp|deleted|part)$|(-delete|-stray|\.replaced|\.aside-\w+)(/|$)`)
	serial       = regexp.MustCompile(`\d{20}(-\d{10})?|\b([0-9a-f]{8,10}|\d{6})\b`)
)

// nodeFiles lists the paths that the components' manifests name, and everything in the data directories, by kind. A kind is a path without its
// numbers. The last of a numbered series, such as the active segment, is a separate kind. Only a regular file with content can be truncated.
func nodeFiles(t *testing.T, m testenv.Machine, components []string) (kinds map[string][]string, truncatable map[string]bool) {
	listing := ""
	for _, name := range components {
		listing += componentFiles(t, m, name)
	}
	kinds, truncatable = map[string][]string{}, map[string]bool{}
	seen := map[string]bool{}
	for _, line := range slices.Backward(slices.Compact(slices.Sorted(strings.Lines(listing)))) {
		file, entry, _ := strings.Cut(strings.TrimSpace(line), " ")
		if transient.MatchString(file) || otherReplica.MatchString(file) { // the test knows only the ledger's records
			continue
		}
		padded := strings.Replace(file, "/snapshot.0", "/snapshot.000000000", 1)
		series := serial.ReplaceAllString(padded, "LAST")
		kind := series
		if seen[series] {
			kind = serial.ReplaceAllString(padded, "OLDER")
		}
		kind, seen[series] = replicaName.ReplaceAllString(kind, "/REPLICA"), true
		kinds[kind], truncatable[kind] = append(kinds[kind], file), truncatable[kind] || entry[0] == 'f' && entry != "f0"
	}
	return kinds, truncatable
}

// componentFiles returns a line with the path, type and size of each file.
func componentFiles(t *testing.T, m testenv.Machine, name string) string {
	var owned provisioned.Manifest
	manifest := provisioned.ManifestPath(name)
	if err := json.Unmarshal([]byte(on(t, m, "cat "+manifest)), &owned); err != nil {
		t.Fatal(err)
	}
	const format = ` -printf '%p %y%s\n' 2>/dev/null || true; `
	return on(t, m, "find "+remote.QuoteAll(slices.Concat(owned.Files, owned.Directories, owned.Links, []string{manifest})...)+" -maxdepth 0"+format+
		"find "+remote.QuoteAll(owned.Data...)+" "+provisioned.UnitDir+"/*.wants/weir-"+name+"*"+format)
}

// damageCases returns every case for a node's files, in the order of a seed.
func damageCases(t *testing.T, m testenv.Machine, components []string, seed uint64) (all []damageCase) {
	kinds, truncatable := nodeFiles(t, m, components)
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		for _, action := range slices.Sorted(maps.Keys(damageCommands)) {
			if action == "delete" || action == "chown" || truncatable[kind] {
				all = append(all, damageCase{action, kind})
			}
		}
	}
	t.Logf("%d kinds, %d cases: %v", len(kinds), len(all), all)
	slices.SortFunc(all, func(a, b damageCase) int { return int(a.random(seed).Int32() - b.random(seed).Int32()) })
	return all
}
