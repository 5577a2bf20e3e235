package store

import (
	"context"
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
)

// Encrypt returns a store that reads like [Decrypt], and encrypts with the first key, if there is one. Before its first object,
// it stores all other keys encrypted with that key, so that a reader needs no other.
func Encrypt(s Store, keys ...Key) Store {
	return &encrypter{decrypter: newDecrypter(s, keys), store: s}
}

// minReusedBytes keeps a small object from taking the buffer that a concurrent large one needs.
const minReusedBytes = 1 << 20

type encrypter struct {
	*decrypter
	store Store
	// spare avoids page faults on new memory. In a pool, every buffer would grow to the size of the largest object.
	spare atomic.Pointer[[]byte]

	mu      sync.Mutex
	wrapped bool
}

func (e *encrypter) Delete(ctx context.Context, name string) error { return e.store.Delete(ctx, name) }

func (e *encrypter) Create(ctx context.Context, name string, data []byte) error {
	if e.given[0] == NoKey || name == markerName {
		return e.store.Create(ctx, name, data)
	}
	if err := e.wrapAll(ctx); err != nil {
		return err
	}
	return e.create(ctx, name, data)
}

func (e *encrypter) create(ctx context.Context, name string, data []byte) error {
	var buffer []byte
	large := len(data) >= minReusedBytes
	if spare := e.spare.Load(); large && spare != nil && e.spare.CompareAndSwap(spare, nil) {
		buffer = *spare
	}
	object, err := e.given[0].encrypt(buffer, name, data)
	if err == nil {
		err = e.store.Create(ctx, name, object)
	}
	if err == nil && large { // a failed request may still be reading the buffer
		e.spare.Store(&object)
	}
	return err
}

func (e *encrypter) wrapAll(ctx context.Context) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.wrapped {
		return nil
	}
	all, err := e.unwrapAll(ctx)
	for i := 1; err == nil && i < len(all); i++ {
		err = e.wrap(ctx, all[i])
	}
	e.wrapped = err == nil
	return err
}

// wrap stores an old key, unless there is an intact copy.
func (e *encrypter) wrap(ctx context.Context, old Key) error {
	name := wrappedName(e.given[0], old.ID())
	if _, err := e.unwrap(ctx, e.given[0], old.ID()); !isUnusable(err) {
		return err
	} else if !errors.Is(err, fs.ErrNotExist) {
		if err := e.Delete(ctx, name); err != nil {
			return err
		}
	}
	return e.create(ctx, name, []byte(old))
}
