package secret

import "reflect"

// Fields returns a value without secrets in the fields that can quote a service or a command. It selects these by name, and
// keeps all others, so that a secret such as "1" or "pass" changes no verdict. It does not change its argument.
func Fields[T any](r *Redactor, value T) T { return redactValue(r, false, value) }

// AllFields is Fields for a value that is only displayed: every string counts.
func AllFields[T any](r *Redactor, value T) T { return redactValue(r, true, value) }

func redactValue[T any](r *Redactor, redactsAll bool, value T) T {
	if r != nil {
		w := walker{r, redactsAll, map[reflect.Type][]field{}}
		v := reflect.ValueOf(&value).Elem()
		redacted, _ := w.walk(v, w.Text)
		v.Set(redacted)
	}
	return value
}

type walker struct {
	*Redactor
	redactsAll bool
	fields     map[reflect.Type][]field
}

// field is one of a struct that may have text to redact.
type field struct {
	index   int
	replace func(string) string // nil if only the fields within it may
}

// fieldsOf examines each type once, because a history has very many operations.
func (w walker) fieldsOf(t reflect.Type) []field {
	all, isKnown := w.fields[t]
	if isKnown {
		return all
	}
	for i := range t.NumField() {
		f := t.Field(i)
		element := f.Type
		for element.Kind() == reflect.Slice || element.Kind() == reflect.Pointer {
			element = element.Elem()
		}
		replace := w.replacerOf(f.Name)
		hasFields := element.Kind() == reflect.Struct || element.Kind() == reflect.Interface
		if f.IsExported() && (hasFields || element.Kind() == reflect.String && replace != nil) {
			all = append(all, field{i, replace})
		}
	}
	w.fields[t] = all
	return all
}

// replacerOf returns nil for a field that stays as it is.
func (w walker) replacerOf(name string) func(string) string {
	switch name {
	case "Error", "Errors", "HostErrors", "HarnessError", "Reason", "Problem", "Message", "Detail", "Details", "Line", "File", "PresentRequests":
		return w.Text
	case "Key", "Keys", "Differ", "ID", "Hash", "Expected", "Data": // checkers compare them
		return w.data.replace
	}
	if w.redactsAll {
		return w.Text
	}
	return nil
}

// walk copies only the parts of a value that change.
func (w walker) walk(v reflect.Value, replace func(string) string) (result reflect.Value, isChanged bool) {
	result = v
	edit := func() reflect.Value {
		if !isChanged {
			result, isChanged = shallowCopy(v), true
		}
		return result
	}
	switch v.Kind() {
	case reflect.String:
		if replace == nil {
			break
		}
		if text := replace(v.String()); text != v.String() {
			edit().SetString(text)
		}
	case reflect.Interface:
		if part, ok := w.walk(v.Elem(), replace); ok {
			edit().Set(part)
		}
	case reflect.Pointer:
		if part, ok := w.walk(v.Elem(), replace); ok {
			edit().Set(part.Addr())
		}
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			if part, ok := w.walk(v.Index(i), replace); ok {
				edit().Index(i).Set(part)
			}
		}
	case reflect.Struct:
		for _, f := range w.fieldsOf(v.Type()) {
			if part, ok := w.walk(v.Field(f.index), f.replace); ok {
				edit().Field(f.index).Set(part)
			}
		}
	}
	return result, isChanged
}

func shallowCopy(v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	if v.Kind() == reflect.Slice {
		v = reflect.AppendSlice(copied, v)
	}
	copied.Set(v)
	return copied
}
