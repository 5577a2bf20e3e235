package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"
)

// keysDir holds the wrapped keys: keys/NEW/OLD is the key OLD, encrypted with the key NEW.
const keysDir = "keys"

// KeyError means that an intact object needs a key that the reader does not have.
type KeyError struct {
	Object string
	// Needed is the id of the object's key, and Given the id of the reader's first key. Either can be [NoKey].
	Needed, Given string
}

func (e *KeyError) Error() string {
	switch {
	case e.Given == NoKey:
		return fmt.Sprintf("the backup is encrypted with %s, but no encryption key was given", e.Needed)
	case e.Needed == NoKey:
		return fmt.Sprintf("object %s is not encrypted, but encryption with %s was expected", e.Object, e.Given)
	}
	return fmt.Sprintf("wrong encryption key: object %s needs %s, but got %s", e.Object, e.Needed, e.Given)
}

// Decrypt returns a reader that uses the given keys, and all keys that they have replaced. Unencrypted objects are not
// authenticated, so it accepts them only if [NoKey] is among those keys, or if no key is given. Get can fail with a
// [KeyError] or [ErrCorrupt].
func Decrypt(r Reader, keys ...Key) Reader { return newDecrypter(r, keys) }

type decrypter struct {
	Reader
	given []Key
	// known maps ids to the given and the unwrapped keys.
	known sync.Map
}

func newDecrypter(r Reader, keys []Key) *decrypter {
	d := &decrypter{Reader: r, given: keys}
	if len(keys) == 0 {
		d.given = []Key{NoKey}
	}
	for _, k := range d.given {
		d.known.Store(k.ID(), k)
	}
	return d
}

func (d *decrypter) Get(ctx context.Context, name string) ([]byte, error) {
	object, err := d.Reader.Get(ctx, name)
	if _, accepted := d.known.Load(NoKey); err != nil || accepted && !isEncrypted(object) {
		return object, err
	}
	id, err := keyIDOf(name, object)
	if err != nil {
		return nil, err
	}
	if _, ok := d.known.Load(id); !ok {
		if _, err := d.unwrapAll(ctx); err != nil {
			return nil, err
		}
	}
	k, ok := d.known.Load(id)
	switch {
	case !ok:
		return nil, &KeyError{name, id, d.given[0].ID()}
	case id == NoKey:
		return object, nil
	}
	return k.(Key).decrypt(name, object)
}

// unwrapAll returns the given keys, followed by the keys that they have replaced, directly or indirectly.
func (d *decrypter) unwrapAll(ctx context.Context) ([]Key, error) {
	all := slices.Clone(d.given)
	for i := 0; i < len(all); i++ {
		if all[i] == NoKey {
			continue
		}
		ids, err := d.List(ctx, path.Join(keysDir, all[i].ID()))
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			if id != NoKey && !idForm.MatchString(id) || slices.ContainsFunc(all, func(k Key) bool { return k.ID() == id }) {
				continue
			}
			if old, err := d.unwrap(ctx, all[i], id); err == nil {
				all = append(all, old)
				d.known.Store(id, old)
			} else if !isUnusable(err) { // another key may have an intact copy
				return nil, err
			}
		}
	}
	return all, nil
}

func wrappedName(wrapping Key, id string) string { return path.Join(keysDir, wrapping.ID(), id) }

func (d *decrypter) unwrap(ctx context.Context, wrapping Key, id string) (Key, error) {
	name := wrappedName(wrapping, id)
	data, err := d.Reader.Get(ctx, name)
	if err == nil {
		data, err = wrapping.decrypt(name, data)
	}
	return Key(data), err
}

func isUnusable(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrCorrupt) || errors.Is(err, ErrTooLarge)
}
