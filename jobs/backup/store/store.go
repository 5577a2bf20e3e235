// Package store keeps the immutable objects of a backup in a directory or in S3, and encrypts them.
//
// Encryption uses AES-GCM and HKDF from the standard library. age would not bind an object to its name, and anyone with the
// public key could forge one. A new key encrypts the old keys, whereas a fixed data key would let an exposed key read future
// objects.
//
// This package is not part of weir's public API.
package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

const (
	// MaxObjectBytes limits an object that is read. It allows for a full buffer and the largest fetch response.
	MaxObjectBytes = 256 << 20
	// MaxEntries limits a listing. A backup adds one directory for every 1,000 objects.
	MaxEntries = 100_000
	// markerName is the object with which conditional writes are tested.
	markerName = "weir-backup"
)

// ErrTooLarge means that an object or a listing exceeds its limit.
var ErrTooLarge = errors.New("exceeds the size limit")

// Reader reads objects by their keys, which are relative paths. It is safe for concurrent use.
type Reader interface {
	// Get returns an object. The error wraps [fs.ErrNotExist] if there is none.
	Get(ctx context.Context, key string) ([]byte, error)
	// List returns the names directly below dir, in any order. A missing directory is empty.
	List(ctx context.Context, dir string) ([]string, error)
}

// Store also creates and deletes objects.
type Store interface {
	Reader
	// Create stores an object atomically and durably. The error wraps [fs.ErrExist] if the key is taken. After any other
	// error, the object may exist. After a success, the caller can reuse data.
	Create(ctx context.Context, key string, data []byte) error
	// Delete succeeds if there is no such object.
	Delete(ctx context.Context, key string) error
}

// IsURL reports whether a location is a URL rather than a directory.
func IsURL(location string) bool { return strings.Contains(location, "://") }

// Open returns the store at an s3:// URL or in a directory, without accessing it.
func Open(location string, o S3Options) (Store, error) {
	if IsURL(location) {
		return openS3(location, o)
	}
	return Dir(location), nil
}

// CheckExclusive verifies that s refuses to overwrite an object, which is what keeps two writers apart. Some S3 servers
// ignore the condition.
func CheckExclusive(ctx context.Context, s Store) error {
	for range 2 {
		if err := s.Create(ctx, markerName, []byte("This is a backup of Kafka topics. Read it with ops backup.\n")); errors.Is(err, fs.ErrExist) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return errors.New("the destination does not support conditional writes (If-None-Match)")
}

func readObject(r io.Reader, size int64) ([]byte, error) {
	if size < 0 || size > MaxObjectBytes {
		return nil, fmt.Errorf("an object of %d bytes %w", size, ErrTooLarge)
	}
	data := make([]byte, size)
	_, err := io.ReadFull(r, data)
	return data, err
}
