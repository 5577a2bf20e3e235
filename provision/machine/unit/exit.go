package unit

import (
	"fmt"
	"regexp"
	"strconv"
	"syscall"
)

// Exit describes how a unit's main process last ended unexpectedly. The zero value means that this is unknown.
type Exit struct {
	// Code is the exit code. It is 0 if a signal ended the process.
	Code int
	// Signal is the name of that signal, such as "SIGKILL".
	Signal string
}

// exitMessage is part of systemd's message about an exit. The unit's properties cannot replace that message, because
// the next start resets them.
const exitMessage = ": Main process exited, "

var exitLine = regexp.MustCompile(exitMessage + `code=(exited|killed|dumped), status=(\d{1,3})/([A-Z0-9+]{0,16})`)

func parseExit(line string) Exit {
	match := exitLine.FindStringSubmatch(line)
	if match == nil {
		return Exit{}
	}
	if match[1] != "exited" {
		return Exit{Signal: "SIG" + match[3]}
	}
	code, _ := strconv.Atoi(match[2]) // the pattern allows only digits
	return Exit{Code: code}
}

// Killed reports whether SIGKILL ended the process, or the child of a shell that was the main process.
func (e Exit) Killed() bool {
	const shellSignalBase = 128
	return e.Signal == "SIGKILL" || e.Code == shellSignalBase+int(syscall.SIGKILL)
}

// String describes the exit, or returns "" if it is unknown.
func (e Exit) String() string {
	switch {
	case e.Killed():
		return "the process was killed by SIGKILL, which usually means that the machine or its cgroup ran out of memory"
	case e.Signal != "":
		return "the process was killed by " + e.Signal
	case e.Code != 0:
		return fmt.Sprintf("the process exited with code %d", e.Code)
	}
	return ""
}
