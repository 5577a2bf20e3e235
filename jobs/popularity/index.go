package popularity

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"math"
)

// index assigns page IDs consecutive slots 0, 1, 2, ... in insertion order. All per-page arrays are indexed by
// slot.
//
// The tables contain no pointers, so the garbage collector does not scan them, and they use about 45 bytes per
// page for 10-byte IDs. A map with string keys needs three times as much, plus a second copy of the IDs for the
// reverse lookup.
//
// With a million pages, a lookup is dominated by two cache misses. The slots method therefore looks up a batch
// of pages so that their misses overlap.
type index struct {
	seed maphash.Seed
	// table is a hash table with linear probing that is at most half full. The high 32 bits of an element are
	// the hash, and the low 32 bits are 1 + the offset of the page's entry in names. Empty elements are 0.
	table []uint64
	names names
	limit int // maximum size of names.text in bytes
}

// names maps slots to page IDs. It is append-only, so a copy remains valid while more pages are added to the
// original.
type names struct {
	// text holds one entry per page: a 4-byte slot, a 4-byte ID length and the ID. The slot can therefore be
	// read from the entry itself.
	text []byte
	// starts holds the offset of each entry in text, indexed by slot.
	starts []uint32
}

// entryHeader is the size of the slot and length fields that precede an ID.
const entryHeader = 8

// of returns the page ID in a slot. The caller must not modify it.
func (n names) of(slot uint32) []byte {
	_, page := n.entry(n.starts[slot])
	return page
}

// entry decodes the entry at the given offset in text.
func (n names) entry(at uint32) (slot uint32, page []byte) {
	header := n.header(at)
	start, length := uint64(at)+entryHeader, header>>32
	return uint32(header), n.text[start : start+length : start+length]
}

func (n names) header(at uint32) uint64 { return binary.LittleEndian.Uint64(n.text[at:]) }

func (n names) len() int { return len(n.starts) }

const minTableSize = 64

// newIndex returns an index with initial capacity for the given number of pages.
func newIndex(pages int64) *index {
	places := int64(minTableSize)
	for places < 2*pages {
		places *= 2
	}
	x := &index{seed: maphash.MakeSeed(), table: make([]uint64, places), limit: math.MaxUint32}
	x.names.starts = make([]uint32, 0, pages)
	return x
}

// slot returns the slot of a page, assigning one if the page is new.
func (x *index) slot(page []byte) (uint32, error) { return x.find(page, x.hash(page)) }

func (x *index) hash(page []byte) uint32 { return uint32(maphash.Bytes(x.seed, page)) }

func (x *index) find(page []byte, hash uint32) (uint32, error) {
	slot, at, known := x.probe(page, hash)
	if known {
		return slot, nil
	}
	return x.insert(page, hash, at)
}

// known returns the slot of a page, or false if the page is not in the index.
func (x *index) known(page []byte) (slot uint32, known bool) {
	slot, _, known = x.probe(page, x.hash(page))
	return slot, known
}

// probe looks up a page. at is its index in the table, or the index at which it would be inserted.
func (x *index) probe(page []byte, hash uint32) (slot, at uint32, known bool) {
	mask := uint32(len(x.table) - 1)
	for at = hash & mask; x.table[at] != 0; at = (at + 1) & mask {
		if place := x.table[at]; uint32(place>>32) == hash {
			if slot, same := x.names.entry(uint32(place) - 1); bytes.Equal(same, page) {
				return slot, at, true
			}
		}
	}
	return 0, at, false
}

// lookupBatchSize is the number of pages looked up at once. It exceeds the number of outstanding cache misses
// that a CPU supports, yet a batch still fits in the L1 cache.
const lookupBatchSize = 64

// slots looks up at most lookupBatchSize pages and writes their slots. Each step runs over the whole batch
// before the next begins, so that the CPU can overlap the memory loads.
func (x *index) slots(pages [][]byte, slots []uint32) error {
	var hashes [lookupBatchSize]uint32
	var places, headers [lookupBatchSize]uint64
	mask := uint32(len(x.table) - 1)
	for i, page := range pages {
		hashes[i] = x.hash(page)
	}
	for i := range pages {
		places[i] = x.table[hashes[i]&mask]
	}
	for i := range pages {
		if places[i] != 0 {
			headers[i] = x.names.header(uint32(places[i]) - 1)
		}
	}
	for i, page := range pages {
		if uint32(places[i]>>32) == hashes[i] && int(headers[i]>>32) == len(page) && places[i] != 0 {
			start := int(uint32(places[i])-1) + entryHeader
			if bytes.Equal(x.names.text[start:start+len(page)], page) {
				slots[i] = uint32(headers[i])
				continue
			}
		}
		var err error
		if slots[i], err = x.find(page, hashes[i]); err != nil { // slow path: a new page or a hash collision
			return err
		}
	}
	return nil
}

// insert assigns the next slot to a new page and stores it at the free table index at.
func (x *index) insert(page []byte, hash, at uint32) (uint32, error) {
	slot, start := uint32(x.names.len()), len(x.names.text)
	if start+entryHeader+len(page) > x.limit { // this also bounds the number of slots
		return 0, fmt.Errorf("page index is full: page ids exceed the limit of %d bytes (%d pages indexed)", x.limit, slot)
	}
	x.names.text = binary.LittleEndian.AppendUint64(x.names.text, uint64(len(page))<<32|uint64(slot))
	x.names.text = append(x.names.text, page...)
	x.names.starts = append(x.names.starts, uint32(start))
	x.table[at] = uint64(hash)<<32 | uint64(start+1)
	if 2*x.names.len() > len(x.table) {
		x.rehash()
	}
	return slot, nil
}

// rehash doubles the size of the table.
func (x *index) rehash() {
	old := x.table
	x.table = make([]uint64, 2*len(old))
	mask := uint32(len(x.table) - 1)
	for _, place := range old {
		if place == 0 {
			continue
		}
		at := uint32(place>>32) & mask
		for x.table[at] != 0 {
			at = (at + 1) & mask
		}
		x.table[at] = place
	}
}
