// Package child locates the external programs that tests run, reserves ports for them, and ensures that they exit
// with the test process.
package child
