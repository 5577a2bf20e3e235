package fleet

import (
	"fmt"
	"maps"
	"slices"

	"weir/provision/message/phrase"
)

// DescribeUploads returns a line for each release that the plans upload, such as "uploads up to 167 MiB: kafka 3.9.2 to
// 3 machines". A release that several components share on a machine counts once.
func DescribeUploads(plans ...Plan) []string {
	sizes := map[string]map[string]int64{} // by release, then by machine and directory
	machines := map[string][]string{}
	for _, p := range plans {
		for _, m := range p.Machines {
			for _, s := range m.Steps {
				if s.Bytes == 0 {
					continue
				}
				if sizes[s.Target] == nil {
					sizes[s.Target] = map[string]int64{}
				}
				sizes[s.Target][m.Machine+" "+s.Detail] = s.Bytes
				if !slices.Contains(machines[s.Target], m.Machine) {
					machines[s.Target] = append(machines[s.Target], m.Machine)
				}
			}
		}
	}
	var lines []string
	for _, release := range slices.Sorted(maps.Keys(sizes)) {
		var total int64
		for _, size := range sizes[release] {
			total += size
		}
		to := phrase.Count(len(machines[release]), "machine")
		lines = append(lines, fmt.Sprintf("uploads up to %s: %s to %s", phrase.Bytes(total), release, to))
	}
	return lines
}
