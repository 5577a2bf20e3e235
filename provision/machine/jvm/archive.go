package jvm

import (
	"bytes"
	"context"
	"embed"
	"fmt"
	"io/fs"
	"regexp"

	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/remote"
)

// classLists holds, for some series, the classes that the servers load at startup. To regenerate a list, add
// -XX:DumpLoadedClassList=FILE to the JVM options of every kind of server in that version: a broker and a
// controller in each mode and during a migration, and a ZooKeeper server. Merge the files, strip comments, IDs
// and duplicates, and write the result to classes/SERIES.gz.
//
//go:embed classes/*.gz
var classLists embed.FS

//go:embed archive.sh
var archiveScript string

var (
	// namedArchive matches the JVM option that names a class data sharing archive. The JVM memory-maps the archive
	// instead of loading and verifying each class.
	namedArchive = regexp.MustCompile(`(?:^|\s)-XX:SharedArchiveFile=(/\S+)`)
	// sharingOption matches the options that configure class sharing, some of which the JVM rejects next to an archive.
	sharingOption = regexp.MustCompile(`-XX:[+-]?\w*(Archive|Shared|AOT)`)
)

func (s Service) classList() string { return "classes/" + machine.Series(s.Release.Version) + ".gz" }

// defaultArchive returns the archive of a server whose options do not configure class sharing, or "".
func (s Service) defaultArchive() string {
	if _, err := fs.Stat(classLists, s.classList()); err != nil || sharingOption.MatchString(s.JVMOptions) {
		return ""
	}
	return "/var/cache/weir/kafka-" + s.Release.Version + ".jsa"
}

// ArchiveOption returns the user's -XX:SharedArchiveFile option with a leading space, or "" if it is not set.
func (s Service) ArchiveOption() string { return namedArchive.FindString(" " + s.JVMOptions) }

// ServerUnit is [Service.Unit] with the default archive. The JVM ignores an archive that is missing, or was built from
// another Java or release. It would crash on a damaged one, unless it verifies the checksums.
func (s Service) ServerUnit(script, config, logging string) systemd.Service {
	unit := s.Unit(script, config, logging)
	if archive := s.defaultArchive(); archive != "" {
		unit.TuneJVM(" -XX:SharedArchiveFile=" + archive + " -XX:+VerifySharedSpaces")
	}
	return unit
}

// KeepClasses builds the server's class data sharing archive if the machine does not have it.
func (s Service) KeepClasses(ctx context.Context, m remote.Runner) error {
	archive := s.defaultArchive()
	if named := namedArchive.FindStringSubmatch(s.JVMOptions); named != nil {
		archive = named[1]
	}
	list, err := classLists.ReadFile(s.classList())
	if archive == "" || err != nil { // this version has no class list
		return nil
	}
	_, err = m.Run(ctx, remote.Script{
		Step: "build the Java class data sharing archive", Root: true, Stdin: bytes.NewReader(list),
		Text: fmt.Sprintf("archive=%s\nlink=%s\n%s", remote.Quote(archive), remote.Quote(s.Release.Link()), archiveScript),
	})
	return err
}
