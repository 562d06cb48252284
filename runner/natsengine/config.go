package natsengine

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/nats-io/nats-server/v2/conf"
	"github.com/nats-io/nats-server/v2/server"

	"chaosctl/internal/input/textfile"
	"chaosctl/internal/input/userpath"
)

// readConfig explains the files that nats-server cannot read. It opens them by itself, without a limit and as plain UTF-8.
func readConfig(path string) (*server.Options, error) {
	var files configFiles
	if err := files.check(path); err != nil {
		return nil, err
	}
	defer quoteCredentials(files.credentials)()
	settings, err := conf.ParseFile(path)
	if err != nil {
		return nil, configError(path, err)
	}
	if err := cmp.Or(checkPEMFiles(settings), checkCredentials("", settings)); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	o, err := server.ProcessConfigFile(path)
	if err != nil {
		return nil, configError(path, err)
	}
	o.StoreDir, err = userpath.Expand(o.StoreDir)
	return o, err
}

func checkPEMFiles(settings map[string]any) error {
	for key, value := range settings {
		var err error
		section, _ := value.(map[string]any)
		switch file, _ := value.(string); {
		case !regexp.MustCompile(`(?i)^(cert|key|ca)_file$`).MatchString(key):
			err = checkPEMFiles(section)
		case strings.HasPrefix(file, "~/"):
			err = fmt.Errorf("%s: nats-server does not expand the ~ in %s: write the whole path", key, file)
		default:
			err = textfile.CheckPlain(file)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// configError names the place of a mistake, but not the text there, which may be a password.
func configError(path string, err error) error {
	if line := regexp.MustCompile(`on line (\d+)`).FindStringSubmatch(err.Error()); line != nil {
		return fmt.Errorf("%s: line %s has a syntax error, or a variable that is not set", path, line[1])
	}
	return err
}
