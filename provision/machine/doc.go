// Package machine converges a single machine to its desired state.
//
// A component describes its desired state as a [State], which is plain data. [Observe] collects the actual
// state of everything in it with one read-only script. [Diff] compares the two without side effects and returns
// a [Plan], which previews display and [Apply] executes with another script. Every step is atomic and
// idempotent, so an interrupted run is completed by the next one.
//
// Guarantees:
//   - Files are replaced by a rename, after their owner and mode are set and they are fsynced.
//   - Nothing is modified unless it is listed in the state or in the same component's manifest.
//   - A machine whose manifests belong to another cluster is rejected.
//   - Data directories are removed only if deletion is explicitly requested.
//
// The machine must run Linux with systemd, a POSIX sh, GNU coreutils, findutils and tar. Paths must be
// absolute, clean and free of control characters.
//
// This package is not part of weir's public API.
package machine
