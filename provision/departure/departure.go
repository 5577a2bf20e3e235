// Package departure determines which machines a component leaves when its declaration changes.
//
// This package is not part of weir's public API.
package departure
