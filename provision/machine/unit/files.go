package unit

import _ "embed"

// FilesScript begins a script that looks for the damaged files of a service. Its header describes the functions.
//
//go:embed files.sh
var FilesScript string
