// Package child locates the external programs that tests run and ensures that they exit with the test process.
package child
