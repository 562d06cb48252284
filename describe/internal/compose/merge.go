package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/interpolation"
	composeloader "github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/tree"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"
)

// earlyCasts are the keys whose types matter before decodeValue. Any other cast would refuse an empty variable, even in a skipped service.
const earlyCasts = `networks.*.external volumes.*.external services.*.oom_kill_disable services.*.privileged
	services.*.ulimits.* services.*.ulimits.*.hard services.*.ulimits.*.soft`

// readModel returns the merged files in the long syntax, with absolute paths.
func (l *loader) readModel() (mapping, error) {
	files, err := l.readAll(l.Folder, l.files())
	if err != nil {
		return nil, err
	}
	if err := checkKind(files); err != nil {
		return nil, err
	}
	if err := l.setVariables(files); err != nil {
		return nil, err
	}
	copies, err := l.copyProject(files, l.dir, l.env)
	if err != nil {
		return nil, err
	}
	model, err := l.merge(copies, l.env, true)
	if err != nil {
		return nil, l.locate(err, files[0].name)
	}
	return model, nil
}

// merge calls compose-go without its schema, which would also refuse the keys and services that a description leaves out.
func (l *loader) merge(copies []string, env types.Mapping, followsReferences bool) (_ mapping, err error) {
	defer recoverWrongType(&err)
	details := types.ConfigDetails{WorkingDir: l.dir, ConfigFiles: types.ToConfigFiles(copies), Environment: env}
	return composeloader.LoadModelWithContext(context.Background(), details, func(o *composeloader.Options) {
		o.SetProjectName(env[consts.ComposeProjectName], true)
		o.SkipValidation = true
		o.SkipNormalization = true
		o.SkipInclude = !followsReferences
		o.SkipExtends = !followsReferences
		o.Interpolate.Substitute = l.substitute
		o.Interpolate.TypeCastMapping = maps.Clone(o.Interpolate.TypeCastMapping)
		maps.DeleteFunc(o.Interpolate.TypeCastMapping, func(path tree.Path, _ interpolation.Cast) bool { return !isAmong(string(path), earlyCasts) })
		o.ResourceLoaders = []composeloader.ResourceLoader{baseLoader{l}}
	})
}

// locate names the file of an error of compose-go: the one that gives the same error alone, or else the main file.
func (l *loader) locate(err error, name string) error {
	message := strings.ReplaceAll(err.Error(), baseSeparator, "/")
	for _, c := range slices.Backward(l.copies) { // a path such as fd/10 before its prefix fd/1
		message = strings.ReplaceAll(message, c.Name(), c.original)
		if c.env == nil {
			continue
		}
		if _, alone := l.merge([]string{c.Name()}, c.env, false); alone != nil && alone.Error() == err.Error() {
			name = c.original
		}
	}
	return errorAt(name, errors.New(message))
}

// recoverWrongType is deferred around compose-go, which asserts types that its schema would have checked.
func recoverWrongType(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("a value has the wrong type, which docker compose config finds (%v)", cause)
	}
}

// logrusMutex guards the output of the global logger, to which compose-go writes its warnings.
var logrusMutex sync.Mutex

// muteLogrus keeps the warnings off the terminal. The output returns afterwards, because a user's program may log there too.
func muteLogrus() (restore func()) {
	logrusMutex.Lock()
	output := logrus.StandardLogger().Out
	logrus.SetOutput(io.Discard)
	return func() {
		logrus.SetOutput(output)
		logrusMutex.Unlock()
	}
}
