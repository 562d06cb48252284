package secret

import "reflect"

// Fields returns a value without secrets in the fields that can quote a service or a command. It selects these by name, and
// keeps all others, so that a secret such as "1" or "pass" changes no verdict. It does not change its argument.
func Fields[T any](r *Redactor, value T) T { return redactValue(walker{Redactor: r}, value) }

// AllFields is Fields for a value that is only displayed: every string counts.
func AllFields[T any](r *Redactor, value T) T { return redactValue(walker{r, true}, value) }

func redactValue[T any](w walker, value T) T {
	if !w.isEmpty() {
		v := reflect.ValueOf(&value).Elem()
		redacted, _ := w.walk(v, w.Text)
		v.Set(redacted)
	}
	return value
}

type walker struct {
	*Redactor
	redactsAll bool
}

// replacerOf returns nil for a field that stays as it is.
func (w walker) replacerOf(field string) func(string) string {
	switch field {
	case "Error", "Errors", "HostErrors", "HarnessError", "Reason", "Problem", "Message", "Detail", "Details", "Line", "File":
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
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() {
				if part, ok := w.walk(v.Field(i), w.replacerOf(field.Name)); ok {
					edit().Field(i).Set(part)
				}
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
