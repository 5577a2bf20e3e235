package mount

import (
	_ "embed"
	"fmt"
	"path"
	"slices"
	"strings"

	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// ReserveFile is the name of the file that holds a reserve. Kafka loads only the subdirectories of a log directory
// (LogManager.loadLogs), and ls omits the name.
const ReserveFile = ".weir-reserve"

// IsReserve reports whether a path names a reserve file.
func IsReserve(file string) bool { return path.Base(file) == ReserveFile }

// Reserve is the space to keep allocated on each file system of some data directories. The zero value is no reserve.
type Reserve struct {
	Dirs  []string
	Bytes int64
}

// Files returns every path that may hold a part of the reserve.
func (r Reserve) Files() (all []string) {
	for _, dir := range r.Dirs {
		all = append(all, dir+"/"+ReserveFile)
	}
	return all
}

//go:embed reserve.sh
var reserveFunctions string

// ReserveFunctions returns the shell code that [Reserved.Command] needs.
func ReserveFunctions() string { return "reserve_file=" + ReserveFile + "\n" + reserveFunctions }

// Script returns a read-only script that inspects the reserve, or "" if there is none.
func (r Reserve) Script() string {
	if len(r.Dirs) == 0 {
		return ""
	}
	return ReserveFunctions() + "inspect_reserve " + remote.QuoteAll(r.Dirs...) + "\n"
}

// Reserved is the state of the reserve on one file system.
type Reserved struct {
	// Dir is the first of the directories on the file system. It holds the file.
	Dir string
	// Want is the declared size, and Have the allocated size, in bytes.
	Want, Have int64
	// Total and Free describe the file system, in bytes.
	Total, Free int64
	// Duplicates lists the reserve files in the file system's other directories.
	Duplicates []string

	device string
}

// maxFileSystemBytes is an exbibyte. It keeps the sums of a machine's figures from overflowing.
const maxFileSystemBytes = 1 << 60

// Parse returns the state of each file system in the output of [Reserve.Script]. It ignores other and malformed lines.
func (r Reserve) Parse(lines []string) (all []Reserved) {
	for _, dir := range r.Dirs {
		prefix := "reserve\t" + dir + "\t"
		i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, prefix) })
		if i < 0 {
			continue
		}
		one := Reserved{Dir: dir, Want: r.Bytes}
		var unit, blocks, available, size, allocated int64
		_, err := fmt.Sscan(lines[i][len(prefix):], &one.device, &unit, &blocks, &available, &size, &allocated)
		if err != nil || unit < 1 || min(available, size, allocated) < 0 || available > blocks || blocks > maxFileSystemBytes/unit || allocated > maxFileSystemBytes/512 {
			continue
		}
		one.Total, one.Free, one.Have = blocks*unit, available*unit, size
		if allocated*512 < size-size/10 { // a sparse file reserves nothing
			one.Have = allocated * 512
		}
		if first := slices.IndexFunc(all, func(other Reserved) bool { return other.device == one.device }); first < 0 {
			all = append(all, one)
		} else if size > 0 {
			all[first].Duplicates = append(all[first].Duplicates, one.File())
		}
	}
	return all
}

// File returns the path of the reserve file.
func (r Reserved) File() string { return r.Dir + "/" + ReserveFile }

// Missing reports whether less than the declared size is allocated.
func (r Reserved) Missing() bool { return r.Have < r.Want }

// Due reports whether the file has the wrong size, and the file system has room to correct that.
func (r Reserved) Due() bool { return r.Have > r.Want || r.Missing() && r.Free >= r.needed() }

// needed returns the free space at which the file may grow to its declared size. It then leaves as much as it takes, and as
// much as ops verify requires of any disk that can pass.
func (r Reserved) needed() int64 {
	const gib = 1 << 30
	left := max(r.Want, min(r.Total/10, 50*gib))
	if r.Total > gib {
		left = max(left, gib)
	}
	return r.Want - r.Have + left
}

// Problem describes a missing reserve, and how it is restored.
func (r Reserved) Problem() string {
	missing := fmt.Sprintf("the reserve of %s in %s is missing", phrase.Bytes(r.Want), r.Dir)
	if r.Due() {
		return missing + "; `ops repair` restores it"
	}
	return fmt.Sprintf("%s; `ops repair` restores it once %s is free", missing, phrase.Bytes(r.needed()))
}

// Command returns the shell command that gives the file its declared size. It fails if the space has been used in the meantime.
func (r Reserved) Command() string {
	return "allocate_reserve " + remote.QuoteAll(r.File(), fmt.Sprint(r.Want), fmt.Sprint(r.needed()))
}
