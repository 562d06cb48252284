package protocol

import (
	"slices"
	"strings"
)

const (
	awsTargetHeader = "x-amz-target"
	awsActionField  = "Action="
	maxAWSOperation = 80
)

// awsCall finds the operation of a POST to AWS. Many of its services have one path for all calls. They name the operation in a header,
// as in "X-Amz-Target: DynamoDB_20120810.GetItem", or anywhere in a form, as in "Action=Publish".
type awsCall struct {
	operation string
	isFromSDK bool
	hasForm   bool
	field     []byte // the beginning of the form's current field
}

// noteHeader takes a name in lower case.
func (a *awsCall) noteHeader(name, value string) {
	switch {
	case name == awsTargetHeader:
		a.operation = value[strings.LastIndexByte(value, '.')+1:]
	case name == "content-type":
		a.hasForm = strings.HasPrefix(value, "application/x-www-form-urlencoded")
	case name == "authorization" && strings.HasPrefix(value, "AWS"), strings.HasPrefix(name, "x-amz-"), strings.HasPrefix(name, "amz-sdk-"):
		a.isFromSDK = true
	}
}

// needsBody is false for the forms of other clients, whose servers may act before they have read the body.
func (a *awsCall) needsBody() bool { return a.operation == "" && a.hasForm && a.isFromSDK }

func (a *awsCall) noteBody(data []byte) {
	for _, b := range data {
		if b == '&' {
			a.endField()
		} else if len(a.field) <= len(awsActionField)+maxAWSOperation {
			a.field = append(a.field, b)
		}
	}
}

func (a *awsCall) endField() {
	if action, isAction := strings.CutPrefix(string(a.field), awsActionField); isAction {
		a.operation = action
	}
	a.field = a.field[:0]
}

// rename adds the operation, as in "POST / GetItem". A pattern without the operation still matches.
func (a *awsCall) rename(r Request) Request {
	a.endField()
	operation := a.operation
	if operation == "" || len(operation) > maxAWSOperation || !isUpper(operation[0]) || !isAlphanumeric(operation, "") {
		return r
	}
	readVerbs := []string{"Get", "List", "Describe", "Query", "Scan", "BatchGet", "TransactGet"}
	r.IsRead = slices.ContainsFunc(readVerbs, func(verb string) bool { return strings.HasPrefix(operation, verb) })
	r.Name += " " + operation
	return r
}
