package workaround

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"google.golang.org/protobuf/proto"
)

// Badger's manifest is manifestMagic followed by records. A record is a length and a checksum
// (CRC-32C), four bytes each, followed by a pb.ManifestChangeSet of that length.
const manifestMagic = "Bdgr\x00\x00\x00\x08"

// manifest is the content of the intact records of a manifest.
type manifest struct {
	tables map[uint64]options.CompressionType
	end    int  // of the last intact record
	torn   bool // an incomplete record follows, as after a power cut
}

// readManifest reads the manifest of a directory. Badger's own reader rejects most torn records,
// and mistakes a damaged length in the middle for the end of the file.
func readManifest(dir string) (manifest, error) {
	b, err := os.ReadFile(filepath.Join(dir, badger.ManifestFilename))
	if err != nil {
		return manifest{}, err
	}
	if !bytes.HasPrefix(b, []byte(manifestMagic)) {
		return manifest{}, fmt.Errorf("%s: %w", badger.ManifestFilename, ErrCorrupt)
	}
	m := manifest{tables: map[uint64]options.CompressionType{}, end: len(manifestMagic)}
	for body, ok := manifestRecord(b[m.end:]); ok; body, ok = manifestRecord(b[m.end:]) {
		var set pb.ManifestChangeSet
		if err := proto.Unmarshal(body, &set); err != nil {
			return manifest{}, fmt.Errorf("%s: %w", badger.ManifestFilename, err)
		}
		for _, change := range set.Changes {
			if change.Op == pb.ManifestChange_CREATE {
				m.tables[change.Id] = options.CompressionType(change.Compression)
			} else {
				delete(m.tables, change.Id)
			}
		}
		m.end += 8 + len(body)
	}
	// Each record is synced before the next is written, so only the last can be torn.
	for at := m.end; at < len(b); at++ {
		if body, ok := manifestRecord(b[at:]); ok && len(body) > 0 {
			return manifest{}, fmt.Errorf("%s: the record at byte %d is corrupt, and other records follow it", badger.ManifestFilename, m.end)
		}
	}
	m.torn = m.end < len(b)
	return m, nil
}

// manifestRecord returns the body of the record at the front of b, if that is intact.
func manifestRecord(b []byte) (body []byte, ok bool) {
	if len(b) < 8 || int64(binary.BigEndian.Uint32(b)) > int64(len(b)-8) {
		return nil, false
	}
	body = b[8:][:binary.BigEndian.Uint32(b)]
	return body, crc32.Checksum(body, y.CastagnoliCrcTable) == binary.BigEndian.Uint32(b[4:])
}

// verifyUnlisted checks that Badger may delete the tables which the manifest does not list. After a
// crash their rows are still in listed tables, in a log (together up to version newest) or in a
// journal. If not, the manifest has lost a record that was durable.
func (m manifest) verifyUnlisted(dir string, names []string, newest uint64, journaled func(uint64) (bool, error)) error {
	for _, name := range names {
		id, ok := table.ParseFileID(name)
		if _, listed := m.tables[id]; listed || !ok {
			continue
		}
		version, err := VerifyTable(dir, id, options.Snappy)
		if IsDamage(err) || err == nil && version <= newest { // unfinished, or the output of a compaction
			continue
		}
		if err == nil {
			ok, err = journaled(version)
		}
		if err != nil {
			return err
		}
		if !ok {
			return fmt.Errorf("%s has lost the record of table %s", badger.ManifestFilename, name)
		}
	}
	return nil
}
