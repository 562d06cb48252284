package live

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"chaosctl/metrics/check"
	"chaosctl/reports"
	"chaosctl/reports/site"
)

// pastSite is the website about finished campaigns. It is built again when somebody opens it after a campaign has changed.
type pastSite struct {
	mu      sync.Mutex // guards the fields below, and the files
	dir     string
	content string // identifies the files of the campaigns
}

func (s *Server) servePast(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	err := s.live.Update()
	dirs := s.live.Others()
	s.mu.Unlock()
	if err != nil {
		fail(w, err)
		return
	}
	name := r.PathValue("file")
	if name == "" || strings.HasSuffix(name, "/") {
		name += "index.html"
	}
	if !fs.ValidPath(name) {
		http.NotFound(w, r)
		return
	}
	file, err := s.past.open(s.options.Checkers, dirs, name)
	if errors.Is(err, fs.ErrNotExist) {
		http.NotFound(w, r)
		return
	}
	if err != nil {
		fail(w, err)
		return
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.IsDir() {
		http.NotFound(w, r)
		return
	}
	http.ServeContent(w, r, info.Name(), info.ModTime(), file)
}

// open opens a file of the site. The file stays readable while the next site is built.
func (p *pastSite) open(checkers []check.Checker, dirs []string, name string) (*os.File, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dir == "" {
		dir, err := os.MkdirTemp("", "chaosctl-site-")
		if err != nil {
			return nil, err
		}
		p.dir = dir
	}
	if content := identify(dirs); content != p.content {
		if _, err := site.Build(checkers, p.dir, dirs); err != nil {
			p.content = ""
			return nil, err
		}
		p.content = content
	}
	return os.OpenInRoot(p.dir, filepath.FromSlash(name))
}

// identify returns a text that changes with the results of the campaigns.
func identify(dirs []string) string {
	text := fmt.Sprintln(len(dirs))
	for _, dir := range dirs {
		for _, name := range []string{reports.SummaryFile, reports.RecordsFile} {
			if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
				text += fmt.Sprintln(dir, name, info.Size(), info.ModTime().UnixNano())
			}
		}
	}
	return text
}

func (p *pastSite) remove() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dir == "" {
		return nil
	}
	return os.RemoveAll(p.dir)
}
