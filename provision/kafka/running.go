package kafka

import (
	"regexp"

	"weir/provision/release"
)

// The version that really runs is the one in the name of the server's jar. The name of the release directory holds
// only the declared version, which an archive need not match.

// serverJar matches the path of the server's jar in a release, and captures its version.
var serverJar = regexp.MustCompile(`^libs/kafka_[0-9.]+-([0-9][0-9.]*)\.jar$`)

// VersionIn returns the Kafka version that an unpacked release contains, or "" if it is unknown.
func VersionIn(l release.Lock) string {
	for _, i := range l.Items {
		if m := serverJar.FindStringSubmatch(i.Place); m != nil {
			return m[1]
		}
	}
	return ""
}

// VersionFunctions defines two shell functions that print a Kafka version, or nothing if it is unknown:
// installed_version for a libs directory, and running_version for a process ID. In some containers, root cannot list
// the open files of a process, so running_version falls back to the class path.
const VersionFunctions = `jar_version() { sed -n 's|.*/kafka_[0-9.]*-\([0-9][0-9.]*\)\.jar.*|\1|p' | head -n 1; }
installed_version() { find "$1/" -maxdepth 1 -name 'kafka_*.jar' 2>/dev/null | jar_version; }
running_version() {
  {
    find "/proc/$1/fd" -lname '*/kafka_*.jar' -printf '%l\n' | jar_version
    tr '\0:' '\n\n' <"/proc/$1/cmdline" | sed -n 's|^\(/.*/libs\)/[^/]*$|\1|p' | uniq | while read -r libs; do installed_version "$libs"; done
  } 2>/dev/null | head -n 1
}
`
