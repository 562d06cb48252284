package reports

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"chaosctl/internal/input/storedfile"
	"chaosctl/internal/input/textfile"
	"chaosctl/metrics"
)

// OpenFile opens a file in the folder of a run, which may come from another host. It refuses links that leave the folder, because a report
// would publish files of this host. It also refuses everything but regular files, because reading a pipe can block forever.
func OpenFile(dir, name string) (*os.File, error) {
	info, err := stat(dir, name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}
	return os.OpenInRoot(dir, name)
}

// readFolder lists a folder within that of a run, under the same conditions.
func readFolder(dir, name string) ([]fs.DirEntry, error) {
	info, err := stat(dir, name)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return nil, fmt.Errorf("%s is not a folder", name)
	}
	folder, err := os.OpenInRoot(dir, name)
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	return folder.ReadDir(-1)
}

// stat describes a file in the folder of a run.
func stat(dir, name string) (fs.FileInfo, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	info, err := root.Stat(name)
	isOutside := err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission)
	for part := name; part != "." && part != "/" && isOutside; part = path.Dir(part) {
		if isLink(root, part) {
			err = fmt.Errorf("%s is a link to a place outside of its folder: replace it with a copy", part)
		}
	}
	return info, errors.Join(err, root.Close())
}

func isLink(root *os.Root, name string) bool {
	info, err := root.Lstat(name)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

// maxTextFile is far above the size of a result or a summary. Larger files are logs.
const maxTextFile = 16 << 20

// ReadText reads a small file in the folder of a run, as UTF-8 without a byte order mark and without spaces around its text.
func ReadText(dir, name string) ([]byte, error) {
	file, err := OpenFile(dir, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(storedReader(file), maxTextFile+1))
	switch {
	case err != nil:
		return nil, err
	case len(text) > maxTextFile:
		return nil, fmt.Errorf("the file is larger than %d MiB", maxTextFile>>20)
	}
	if text = bytes.TrimSpace(text); len(text) == 0 {
		return nil, errors.New("the file is empty")
	}
	return text, nil
}

// ErrNotJSON means that a text does not begin with a JSON document.
var ErrNotJSON = errors.New("the file is not JSON")

// CheckJSON returns an error unless a text is exactly one JSON document, whose objects have each key once.
func CheckJSON(text []byte) error {
	var document json.RawMessage
	decoder := json.NewDecoder(bytes.NewReader(text))
	if err := decoder.Decode(&document); err != nil {
		return fmt.Errorf("%w: %w", ErrNotJSON, err)
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return errors.New("the file has more than one JSON document")
	}
	return metrics.CheckKeys(document)
}

// readJSON reads a JSON file in the folder of a run. The error wraps fs.ErrNotExist if there is no such file.
func readJSON(dir, name string, into any) error {
	text, err := ReadText(dir, name)
	if errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err == nil && name == CampaignFile { // JSON would replace invalid bytes, and so change the commands that run again
		_, err = textfile.Decode(text)
	}
	if err == nil {
		err = CheckJSON(text)
	}
	if err == nil {
		text, err = storedfile.Document(text)
	}
	if err == nil {
		err = json.Unmarshal(text, into)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", filepath.Join(dir, name), err)
	}
	return nil
}

// storedReader applies the byte-order mark that an editor may have added to a file of chaosctl. The parser judges the other bytes:
// a crash can tear the last line inside a character, or fill it with zeros.
func storedReader(file io.Reader) io.Reader {
	return transform.NewReader(file, unicode.BOMOverride(transform.Nop))
}
