package fleet

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// A file is stored in parts, each of them an object. The library sends an object without flow control, and cannot continue one whose
// transfer a leader's death has interrupted.
const (
	chunksPerPart = 16
	partTimeout   = 15 * time.Second
	// hasNextPart is the description of all parts but the last.
	hasNextPart = "continued"
)

func partName(name string, index int) string { return name + "/" + strconv.Itoa(index) }

// inlineLimit is the size up to which a value travels in one message.
func (s *store) inlineLimit() int { return int(min(max(s.nats.MaxPayload()/2, 1<<10), 256<<10)) }

// put stores a file. It skips the parts that an earlier run of the campaign has stored.
func (s *store) put(ctx context.Context, limit time.Duration, name string, content io.Reader) error {
	chunk, in := s.inlineLimit(), bufio.NewReader(content)
	var part bytes.Buffer
	for index := 0; ; index++ {
		part.Reset()
		meta := jetstream.ObjectMeta{Name: partName(name, index), Opts: &jetstream.ObjectMetaOptions{ChunkSize: uint32(chunk)}}
		_, err := io.CopyN(&part, in, int64(chunksPerPart*chunk))
		if err == nil {
			_, err = in.Peek(1)
		}
		if err == nil {
			meta.Description = hasNextPart
		} else if !errors.Is(err, io.EOF) {
			return err
		}
		if err := s.putPart(ctx, limit, meta, part.Bytes()); err != nil || meta.Description == "" {
			return err
		}
	}
}

func (s *store) putPart(ctx context.Context, limit time.Duration, meta jetstream.ObjectMeta, text []byte) error {
	hash := sha256.New()
	hash.Write(text)
	return s.retrySlow(ctx, limit, partTimeout, func(ctx context.Context) error {
		asking, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		info, err := s.objects.GetInfo(asking, meta.Name)
		switch {
		case err == nil && info.Description == meta.Description && info.Digest == jetstream.GetObjectDigestValue(hash):
		case err == nil || errors.Is(err, jetstream.ErrObjectNotFound):
			_, err = s.objects.Put(ctx, meta, bytes.NewReader(text))
		}
		return err
	})
}

// partReader reads a file from the object store. The library checks the SHA-256 of each part.
type partReader struct {
	next   func(index int) (text []byte, isLast bool, err error)
	index  int
	rest   []byte
	isLast bool
}

func (r *partReader) Read(p []byte) (n int, err error) {
	for ; len(r.rest) == 0; r.index++ {
		if r.isLast {
			return 0, io.EOF
		}
		if r.rest, r.isLast, err = r.next(r.index); err != nil {
			return 0, err
		}
	}
	n = copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

func (s *store) get(ctx context.Context, name string) io.Reader {
	return &partReader{next: func(index int) (text []byte, isLast bool, err error) {
		err = s.retrySlow(ctx, electionTimeout, partTimeout, func(ctx context.Context) (err error) {
			text, isLast, err = s.getPart(ctx, partName(name, index))
			return err
		})
		return text, isLast, err
	}}
}

func (s *store) getPart(ctx context.Context, name string) (text []byte, isLast bool, err error) {
	part, err := s.objects.Get(ctx, name)
	if errors.Is(err, jetstream.ErrObjectNotFound) {
		return nil, false, permanent{err}
	}
	if err != nil {
		return nil, false, err
	}
	info, _ := part.Info() // it has the error of the transfer, as Read does
	var content bytes.Buffer
	done := make(chan error, 1)
	go func() { // a Read of the library ends with the deadline of its context, but not with a cancellation
		defer part.Close()
		_, err := content.ReadFrom(part)
		done <- err
	}()
	select {
	case <-ctx.Done():
		return nil, false, ctx.Err()
	case err := <-done:
		if err != nil {
			return nil, false, err
		}
		return content.Bytes(), info.Description != hasNextPart, nil
	}
}

func (s *store) getJSON(ctx context.Context, name string, value any) error {
	text, err := io.ReadAll(s.get(ctx, name))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, value); err != nil {
		return permanent{err}
	}
	return nil
}

// delete removes the parts of a file, until one is missing or cannot be removed.
func (s *store) delete(ctx context.Context, name string) {
	for index := 0; s.retry(ctx, 0, func(ctx context.Context) error { return s.objects.Delete(ctx, partName(name, index)) }) == nil; index++ {
	}
}
