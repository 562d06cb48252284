package providerfeed

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"chaosctl/metrics/history"
)

// The first five match the result of wordsOf for the name of a field.
var (
	wrapperField    = regexp.MustCompile(`^(data|result|response)$`)
	ownIDField      = regexp.MustCompile(`^(id|sid|uuid|guid)$`)
	otherIDField    = regexp.MustCompile(`\b(id|sid|uuid|ref|reference|number)$`)
	requestIDField  = anyWord(`request|req|ray|trace|span|correlation|debug|log|event|call|invocation|response|query|search|attempt|meta|metadata`)
	credentialField = regexp.MustCompile(`^((access|id|refresh|auth|session|bearer) )?token$|^jwt$|^session( id)?$`)

	bareID       = regexp.MustCompile(`^[\w-]*([A-Za-z][\w-]*\d|\d[\w-]*[A-Za-z])[\w-]*$`)
	failedStatus = regexp.MustCompile(`(?i)^(failed|failure|error|declined|refused|rejected)$`)
)

// created returns the kind and the id of what a request has created.
//
// An id that the caller has sent names an older object, unless the status is 201. Without an id, a POST may have created anything, and
// the other methods may be repeated by their definition.
func (x exchange) created(action string, result any) (kind history.RepeatKind, id string) {
	isCreated := x.response.StatusCode == http.StatusCreated
	id = idIn(result, nounOf(action))
	switch location := x.response.Header.Get("Location"); {
	case id != "":
	case isCreated && location != "":
		id = location[strings.LastIndex(strings.TrimRight(location, "/"), "/")+1:]
	case isCreated && x.request.Method == http.MethodPut:
		id = x.request.URL.Path[strings.LastIndex(x.request.URL.Path, "/")+1:]
	case x.request.Method == http.MethodPost:
		return history.RepeatedRequest, ""
	}
	if id == "" || x.request.Method == http.MethodDelete || !isCreated && x.hasSent(id) {
		return "", ""
	}
	return history.RepeatedObject, id
}

// hasSent looks for a mere number only in the path, because an amount may equal it.
func (x exchange) hasSent(value string) bool {
	text := x.request.URL.Path
	if strings.Trim(value, "0123456789") != "" {
		text = x.request.RequestURI + " " + string(x.input)
	}
	return slices.Contains(token.FindAllString(text, -1), value)
}

// idIn returns the id of the object in a result, or "". For the noun "charge", it prefers the id in a wrapper such as "data" or
// "charge", and then "id", and then "charge_id". Otherwise all other ids together stand for the object, apart from those of the request.
func idIn(result any, noun string) string {
	if text, isText := result.(string); isText && bareID.MatchString(text) {
		return text
	}
	fields, _ := result.(map[string]any)
	var wrapped, own, named, others, nested []string
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		name, value := wordsOf(field), scalar(fields[field])
		isNoun := strings.HasSuffix(" "+name, " "+noun)
		switch _, isObject := fields[field].(map[string]any); {
		case isObject && (isNoun || wrapperField.MatchString(name)):
			wrapped = append(wrapped, idIn(fields[field], noun))
		case ownIDField.MatchString(name):
			own = append(own, value)
		case isNoun, strings.HasSuffix(" "+name, " "+noun+" id"):
			named = append(named, value)
		case requestIDField.MatchString(name):
		case isObject:
			nested = append(nested, idIn(fields[field], noun))
		case otherIDField.MatchString(name):
			others = append(others, value)
		}
	}
	for _, ids := range [][]string{wrapped, own, named, others, nested} {
		if ids = slices.DeleteFunc(ids, func(id string) bool { return id == "" }); len(ids) > 0 {
			return strings.Join(ids, " ")
		}
	}
	return ""
}

func scalar(value any) string {
	switch value.(type) {
	case string, json.Number:
		return fmt.Sprint(value)
	}
	return ""
}

// hasFailed reports whether a result says that nothing was done, although its status is a success.
func hasFailed(result any) bool {
	fields, _ := result.(map[string]any)
	return result == nil || fields["ok"] == false || fields["success"] == false || failedStatus.MatchString(scalar(fields["status"]))
}

// grantsAccess reports whether a result is that of a login, whatever its route is.
func (x exchange) grantsAccess(result any) bool {
	fields, _ := result.(map[string]any)
	for field, value := range fields {
		name := wordsOf(field)
		mayBeOfObject := name == "token" && fields["id"] != nil // as that of a payment, for its customer's link
		isCredential := credentialField.MatchString(name) && !mayBeOfObject && scalar(value) != "" && !x.hasSent(scalar(value))
		if isCredential || wrapperField.MatchString(name) && x.grantsAccess(value) {
			return true
		}
	}
	return false
}
