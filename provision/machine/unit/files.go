package unit

import _ "embed"

// FilesScript begins a script that looks for the damaged files of a service. Its header describes the functions.
//
//go:embed files.sh
var FilesScript string

// RecheckEnabled defines the shell function recheck_enabled, a filter for the output of systemctl show.
//
//go:embed enabled.sh
var RecheckEnabled string
