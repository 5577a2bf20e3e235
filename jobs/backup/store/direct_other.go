//go:build !linux

package store

import "os"

// writeDirect writes nothing, because only Linux runs the backup service.
func writeDirect(_ *os.File, data []byte) (rest []byte, err error) { return data, nil }
