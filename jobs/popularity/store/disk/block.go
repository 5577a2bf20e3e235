package disk

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/bits"

	"github.com/cockroachdb/pebble/v2"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
)

// A block of pages is stored as two values. The totals are rewritten by every commit that changes one of them,
// and the page IDs only when a page is added. Both values start with the page count and end with a checksum of
// the key and value.
//
// Totals are stored in columns: n, clicks, likes, the low and high halves of the stay, and the end offset of
// the last change relative to the lowest such offset in the block. A column consists of the byte width of its
// largest number, followed by all numbers in that width. A page with a few visits takes 13 bytes instead of the
// 48 that its integers occupy in memory.

// Column indexes of the totals value.
const (
	columnN = iota
	columnClicks
	columnLikes
	columnStayLow
	columnStayHigh
	columnChanged
	columns
)

const (
	countSize    = 1
	changedSize  = 8 // the base for the relative offsets in columnChanged
	checksumSize = 4
	wordSize     = 8
)

// castagnoli is the table for CRC-32C, which CPUs accelerate in hardware.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// errBlock is returned for a corrupt block.
var errBlock = errors.New("corrupt block")

// encoder holds scratch space for one block, so that encoding does not allocate.
type encoder struct {
	key, value []byte
	numbers    [columns][store.BlockPages]uint64
}

// sums encodes a block's totals for the key e.key.
func (e *encoder) sums(b *store.Block) []byte {
	lowest := b.Changed[0]
	for _, changed := range b.Changed {
		lowest = min(lowest, changed)
	}
	var all [columns]uint64 // bitwise OR of each column, which determines its width
	for i := range b.Sums {
		s := &b.Sums[i]
		for column, number := range [columns]uint64{
			columnN: uint64(s.N), columnClicks: uint64(s.Clicks), columnLikes: zigzag(s.Like),
			columnStayLow: s.StayNano.Lo, columnStayHigh: s.StayNano.Hi, columnChanged: uint64(b.Changed[i] - lowest),
		} {
			e.numbers[column][i] = number
			all[column] |= number
		}
	}
	e.value = append(e.value[:0], byte(len(b.Sums)))
	e.value = binary.BigEndian.AppendUint64(e.value, uint64(lowest))
	for column := range columns {
		e.value = appendColumn(e.value, e.numbers[column][:len(b.Sums)], all[column])
	}
	return e.seal()
}

// names encodes a block's page IDs for the key e.key.
func (e *encoder) names(b *store.Block) []byte {
	e.value = append(e.value[:0], byte(len(b.Sums)))
	for i := range b.Sums {
		name := b.Name(b.First + uint32(i))
		e.value = append(binary.AppendUvarint(e.value, uint64(len(name))), name...)
	}
	return e.seal()
}

// seal appends the checksum and returns the finished value.
func (e *encoder) seal() []byte {
	e.value = binary.BigEndian.AppendUint32(e.value, checksum(e.key, e.value))
	return e.value
}

func checksum(key, value []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, value)
}

// appendColumn appends a column of numbers. all is their bitwise OR and determines the width.
func appendColumn(dst []byte, numbers []uint64, all uint64) []byte {
	width := (bits.Len64(all) + 7) / 8
	dst = append(dst, byte(width))
	at := len(dst)
	dst = append(dst, make([]byte, width*len(numbers)+wordSize)...)
	for _, number := range numbers { // write a full word; the next number overwrites the excess bytes
		binary.LittleEndian.PutUint64(dst[at:], number)
		at += width
	}
	return dst[:at]
}

// decoder holds the most recently decoded block.
type decoder struct {
	sums    [store.BlockPages]behavior.Sums
	changed [store.BlockPages]int64
	names   [store.BlockPages][]byte
	numbers [columns][store.BlockPages]uint64
}

// unseal verifies the checksum of a value and returns its page count and payload.
func unseal(key, value []byte) (count int, rest []byte, err error) {
	end := len(value) - checksumSize
	if end < countSize || checksum(key, value[:end]) != binary.BigEndian.Uint32(value[end:]) {
		return 0, nil, fmt.Errorf("%w: checksum mismatch", errBlock)
	}
	count = int(value[0])
	if count < 1 || count > store.BlockPages {
		return 0, nil, fmt.Errorf("%w: page count is %d, expected 1 to %d", errBlock, count, store.BlockPages)
	}
	return count, value[countSize:end], nil
}

// read decodes the block that starts at slot first and returns its page count. key and value hold the totals,
// and names must be positioned at the block's page IDs.
func (d *decoder) read(partition int32, first uint32, key, value []byte, names *pebble.Iterator) (int, error) {
	if !bytes.Equal(key, appendBlockKey(nil, sumsTag, partition, first)) {
		return 0, fmt.Errorf("%w: unexpected key %x", errBlock, key)
	}
	if !names.Valid() || !bytes.Equal(names.Key(), appendBlockKey(nil, namesTag, partition, first)) {
		return 0, fmt.Errorf("%w: missing page ids", errBlock)
	}
	count, err := d.readSums(key, value)
	if err != nil {
		return 0, err
	}
	if named, err := d.readNames(names.Key(), names.Value()); err != nil || named != count {
		return 0, cmp.Or(err, fmt.Errorf("%w: found %d totals but %d page ids", errBlock, count, named))
	}
	return count, nil
}

// readSums decodes a block's totals and returns its page count.
func (d *decoder) readSums(key, value []byte) (int, error) {
	count, rest, err := unseal(key, value)
	if err != nil {
		return 0, err
	}
	if len(rest) < changedSize {
		return 0, fmt.Errorf("%w: truncated header", errBlock)
	}
	lowest := int64(binary.BigEndian.Uint64(rest))
	rest = rest[changedSize:]
	for column := range columns {
		if rest, err = readColumn(d.numbers[column][:count], rest); err != nil {
			return 0, err
		}
	}
	if len(rest) > 0 {
		return 0, fmt.Errorf("%w: %d trailing bytes", errBlock, len(rest))
	}
	for i := range count {
		d.sums[i] = behavior.Sums{
			N: int64(d.numbers[columnN][i]), Clicks: int64(d.numbers[columnClicks][i]), Like: unzigzag(d.numbers[columnLikes][i]),
			StayNano: behavior.Uint128{Hi: d.numbers[columnStayHigh][i], Lo: d.numbers[columnStayLow][i]},
		}
		d.changed[i] = lowest + int64(d.numbers[columnChanged][i])
	}
	return count, nil
}

func readColumn(numbers []uint64, data []byte) (rest []byte, err error) {
	if len(data) == 0 || int(data[0]) > wordSize || len(data)-1 < int(data[0])*len(numbers) {
		return nil, fmt.Errorf("%w: truncated column", errBlock)
	}
	width, data := int(data[0]), data[1:]
	for i := range numbers {
		var word [wordSize]byte
		copy(word[:], data[i*width:(i+1)*width])
		numbers[i] = binary.LittleEndian.Uint64(word[:])
	}
	return data[width*len(numbers):], nil
}

// readNames decodes a block's page IDs, which alias value, and returns their count.
func (d *decoder) readNames(key, value []byte) (int, error) {
	count, rest, err := unseal(key, value)
	if err != nil {
		return 0, err
	}
	for i := range count {
		length, size := binary.Uvarint(rest)
		if size <= 0 || length > uint64(len(rest)-size) {
			return 0, fmt.Errorf("%w: truncated page id", errBlock)
		}
		d.names[i], rest = rest[size:size+int(length)], rest[size+int(length):]
	}
	if len(rest) > 0 {
		return 0, fmt.Errorf("%w: %d trailing bytes after the page ids", errBlock, len(rest))
	}
	return count, nil
}

// zigzag maps signed integers of small magnitude to small unsigned integers.
func zigzag(n int64) uint64 { return uint64(n)<<1 ^ uint64(n>>63) }

func unzigzag(u uint64) int64 { return int64(u>>1) ^ -int64(u&1) }
