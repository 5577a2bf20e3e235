// Package message groups the packages that put weir's messages into words: hint attaches the next step to an error, and
// phrase formats lists, counts and sizes.
//
// This package is not part of weir's public API.
package message
