package site

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/internal/files/private"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/secret"
	"chaosctl/reports"
)

// artifact is a file of a campaign.
type artifact struct {
	Name string // relative to the campaign, with slashes
	Size int64
	Hash string // SHA-256 in hex
}

// SizeText returns the size for people.
func (a artifact) SizeText() string { return formatSize(a.Size) }

// sumsFile lists the hashes of all files of a campaign, in the format of sha256sum.
const sumsFile = "SHA256SUMS"

// artifactsFolder is the folder with the copies, within that of the campaign's pages.
const artifactsFolder = "artifacts"

// maxArtifacts is the largest number of files on a page.
const maxArtifacts = 300

// copyArtifacts copies the files of a campaign to the site and returns them. Of the histories it copies those whose name is wanted, and
// counts the others. All files are in sumsFile.
func (w *writer) copyArtifacts(c *campaign, wanted map[string]bool) (copied []artifact, others int, err error) {
	var sums bytes.Buffer
	err = fs.WalkDir(os.DirFS(c.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			c.addUnreadableArtifact(name, err)
			return nil
		}
		file := filepath.Join(c.Dir, filepath.FromSlash(name))
		isHidden := strings.HasPrefix(entry.Name(), ".") && name != "."
		if entry.IsDir() && (isHidden || isSite(file) || entry.Name() == reports.NodeDataFolder) {
			return fs.SkipDir
		}
		if isHidden || !entry.Type().IsRegular() || hasArguments(name) {
			return nil
		}
		in, err := reports.OpenFile(c.Dir, name)
		if err != nil {
			c.addUnreadableArtifact(name, err)
			return nil
		}
		defer in.Close()
		a := artifact{Name: name}
		isHistory := path.Base(path.Dir(name)) == reports.HistoryDir
		shown := len(copied) < maxArtifacts && (!isHistory || wanted[path.Base(name)])
		target, content := "", io.Reader(in)
		if shown {
			target = filepath.Join(w.out, "runs", c.Slug, artifactsFolder, filepath.FromSlash(name))
			if content, err = c.redaction.file(name, withoutWritten(name, in)); err != nil {
				c.addUnreadableArtifact(name, err)
				return nil
			}
		}
		if err := a.copy(content, target, isPrivate(entry)); err != nil {
			return fmt.Errorf("copy %s: %w", file, err)
		}
		fmt.Fprintf(&sums, "%s  %s\n", a.Hash, a.Name)
		if shown {
			copied = append(copied, a)
		} else {
			others++
		}
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	return copied, others, w.writeFile(filepath.Join("runs", c.Slug, artifactsFolder, sumsFile), sums.Bytes())
}

// hasArguments reports whether a file of crash-points has a command line, its input or a disk, in which any word may be a credential.
func hasArguments(name string) bool {
	files := []string{"crash-points.json", "crash-points.unfinished.jsonl", "settings.json", "stdin", "recording.gob.gz"}
	return slices.Contains(files, path.Base(name))
}

// withoutWritten leaves the description and the arguments out of the settings of a campaign, as its summary does.
func withoutWritten(name string, in io.Reader) io.Reader {
	if path.Base(name) != reports.CampaignFile {
		return in
	}
	text, err := io.ReadAll(&bounded.Reader{In: in, What: name, Limit: maxRedacted})
	if err != nil || !json.Valid(text) {
		return strings.NewReader("") // the evaluation reports the damage
	}
	public, _ := secret.SplitStored(text)
	return bytes.NewReader(public)
}

func isPrivate(entry fs.DirEntry) bool {
	const readByOthers = 0o004
	info, err := entry.Info()
	return err != nil || info.Mode()&readByOthers == 0
}

func (c *campaign) addUnreadableArtifact(name string, err error) {
	c.addProblem(err)
	c.Remarks = append(c.Remarks, path.Join(c.ID, name)+" cannot be read, so that the artifacts lack it")
}

// isSite reports whether a folder is one that Build wrote. A campaign may have its site in its own folder.
func isSite(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, marker))
	return err == nil
}

// copy hashes a file, and copies it unless target is empty. The copy of a private file is private too.
func (a *artifact) copy(in io.Reader, target string, isPrivate bool) (err error) {
	hash := sha256.New()
	out := io.Writer(hash)
	var copied *os.File
	if target != "" {
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			return err
		}
		if isPrivate {
			copied, err = private.OpenFile(target, os.O_WRONLY|os.O_TRUNC)
		} else {
			copied, err = os.Create(target)
		}
		if err != nil {
			return err
		}
		defer copied.Close()
		out = io.MultiWriter(hash, copied)
	}
	if a.Size, err = io.Copy(out, in); err != nil {
		return err
	}
	a.Hash = hex.EncodeToString(hash.Sum(nil))
	if copied != nil {
		return copied.Close()
	}
	return nil
}
