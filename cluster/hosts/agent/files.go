package agent

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/cluster/hosts/agent/wire"
	"chaosctl/internal/files/filetree"
)

const (
	opUnpack wire.Op[[]filetree.Piece, wire.None] = "unpack"
	opPack   wire.Op[Download, wire.None]         = "pack"
)

// Upload returns a packer whose pieces go to the WorkDir of the host.
func (a *Agent) Upload(ctx context.Context) *filetree.Packer {
	return &filetree.Packer{Send: func(batch []filetree.Piece) error { return cmp.Or(context.Cause(ctx), do(ctx, a, opUnpack, batch)) }}
}

// Download selects a folder within the WorkDir of a host.
type Download struct {
	Dir     string
	MaxSize int64    // above 0: larger files arrive with their size, but without content
	Whole   []string // files to which MaxSize does not apply
}

// Download passes on the pieces of a folder, with names relative to it.
func (a *Agent) Download(ctx context.Context, d Download, receive func([]filetree.Piece) error) error {
	batches := &batchWriter{receive: receive}
	_, err := call(ctx, a, opPack, d, batches)
	return cmp.Or(err, batches.err)
}

// batchWriter gets one batch in each write.
type batchWriter struct {
	receive func([]filetree.Piece) error
	err     error
}

func (w *batchWriter) Write(p []byte) (int, error) {
	var batch []filetree.Piece
	if w.err == nil {
		w.err = gob.NewDecoder(bytes.NewReader(p)).Decode(&batch)
	}
	if w.err == nil {
		w.err = w.receive(batch)
	}
	return len(p), w.err
}

func (s *server) workDir() string { return filepath.Join(s.journal.Dir, "work") }

func (s *server) handleFiles(h wire.Handlers) {
	opUnpack.Handle(h, func(_ context.Context, batch []filetree.Piece) (wire.None, error) {
		return wire.None{}, filetree.Unpack(s.workDir(), batch)
	})
	opPack.Handle(h, func(ctx context.Context, d Download) (wire.None, error) { return wire.None{}, s.pack(ctx, d) })
}

func (s *server) pack(ctx context.Context, d Download) error {
	root, err := os.OpenRoot(s.workDir())
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // it is only read
	tree, err := fs.Sub(root.FS(), d.Dir)
	if err != nil {
		return err
	}
	packer := filetree.Packer{Send: func(batch []filetree.Piece) error {
		var body bytes.Buffer
		if err := cmp.Or(context.Cause(ctx), gob.NewEncoder(&body).Encode(batch)); err != nil {
			return err
		}
		_, err := wire.Output(ctx, 0).Write(body.Bytes())
		return err
	}}
	err = filetree.Walk(tree, func(path string, info fs.FileInfo) error {
		if d.MaxSize > 0 && info.Mode().IsRegular() && info.Size() > d.MaxSize && !slices.Contains(d.Whole, path) {
			return packer.Add(filetree.Piece{Name: path, Mode: info.Mode(), Hole: info.Size()})
		}
		return packer.AddEntry(tree, path, path, info)
	})
	return cmp.Or(err, packer.Flush())
}
