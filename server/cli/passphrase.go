package cli

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"chaosctl/internal/input/textfile"
)

const (
	passphraseFlag     = "db-passphrase-file"
	passphraseVariable = "AI_MEMORY_DB_PASSPHRASE" //nolint:gosec // the name of a variable
)

// refusePassphrase fails if the user asks for an encrypted database in any way, because the database would be plain text.
func refusePassphrase(c *cli.Context) error {
	if c.IsSet(passphraseFlag) {
		path := c.String(passphraseFlag)
		switch text, err := textfile.Read(path, maxConfigBytes); { // these errors are those of ai-memory 0.6.0
		case err != nil:
			return withCause("reading passphrase file "+path, err)
		case strings.TrimRight(text, "\r\n") == "":
			return plainf("Error: passphrase file %s is empty", path)
		}
		return encryptionError("--" + passphraseFlag)
	}
	if os.Getenv(passphraseVariable) != "" {
		return encryptionError("the variable " + passphraseVariable)
	}
	file := loadConfig(io.Discard) // the command reports on the file
	for _, s := range file.unknown {
		if s.asksForEncryption() {
			return encryptionError(fmt.Sprintf("the setting %q from %s", s.key, file.path))
		}
	}
	return nil
}

func encryptionError(setting string) error {
	return fmt.Errorf("this program cannot encrypt a database: remove %s, and keep the database on an encrypted file system", setting)
}
