// Prints the stream and consumer configuration fields of the nats-server version that this program is built with,
// as JSON, in declaration order. Run by scripts/fields.mjs.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

type field struct {
	Name    string `json:"name"`
	Type    any    `json:"type"`
	Members string `json:"members,omitempty"`
	// Set only if it differs from the type's usual zero value. A non-pointer struct is never null.
	Default any `json:"default,omitempty"`
}

type structure struct {
	Name   string  `json:"name"`
	Fields []field `json:"fields"`
}

type choice struct {
	Words []string `json:"words"`
	// Alternative spelling of the first enum value.
	Alias *string `json:"alias,omitempty"`
}

// Maps Go types to the names in FieldType of src/engine/config/fields/fieldTypes.ts.
var plainTypes = map[reflect.Type]string{
	reflect.TypeFor[string]():            "text",
	reflect.TypeFor[[]string]():          "texts",
	reflect.TypeFor[bool]():              "flag",
	reflect.TypeFor[int]():               "integer",
	reflect.TypeFor[int64]():             "integer",
	reflect.TypeFor[int32]():             "shortInteger",
	reflect.TypeFor[uint64]():            "count",
	reflect.TypeFor[time.Duration]():     "duration",
	reflect.TypeFor[[]time.Duration]():   "durations",
	reflect.TypeFor[*time.Time]():        "time",
	reflect.TypeFor[map[string]string](): "labels",
}

var structures []structure

func main() {
	describe(reflect.TypeFor[server.StreamConfig]())
	describe(reflect.TypeFor[server.ConsumerConfig]())
	if err := json.NewEncoder(os.Stdout).Encode(structures); err != nil {
		panic(err)
	}
}

func describe(of reflect.Type) {
	for _, known := range structures {
		if known.Name == of.Name() {
			return
		}
	}
	place := len(structures)
	structures = append(structures, structure{Name: of.Name()})
	var fields []field
	for _, member := range reflect.VisibleFields(of) {
		name, _, _ := strings.Cut(member.Tag.Get("json"), ",")
		if !member.IsExported() || name == "-" {
			continue
		}
		if name == "" {
			panic(fmt.Sprintf("%s.%s has no name in JSON", of, member.Name))
		}
		fields = append(fields, describeField(name, member.Type))
	}
	structures[place].Fields = fields
}

func describeField(name string, of reflect.Type) field {
	if plain, ok := plainTypes[of]; ok {
		return field{Name: name, Type: plain}
	}
	if of.Kind() == reflect.Int || of.Kind() == reflect.Uint8 {
		return field{Name: name, Type: wordsOf(of)}
	}
	result := field{Name: name, Type: "object"}
	inner := of
	if of.Kind() == reflect.Slice {
		result.Type = "objects"
		inner = of.Elem()
	}
	if inner.Kind() == reflect.Pointer {
		inner = inner.Elem()
	}
	if inner.Kind() != reflect.Struct {
		panic(fmt.Sprintf("%s has the type %s, for which plainTypes has no word", name, of))
	}
	if of.Kind() == reflect.Struct {
		result.Default = struct{}{}
	}
	describe(inner)
	result.Members = inner.Name()
	return result
}

// Returns the JSON strings of an enum: for each value, the string that it marshals to and unmarshals from.
func wordsOf(of reflect.Type) choice {
	var found choice
	first := -1
	// A string is an alias if it unmarshals to a different value than the one that it was marshaled from.
	try := func(value int, text []byte) {
		read := reflect.New(of)
		if json.Unmarshal(text, read.Interface()) != nil {
			return
		}
		var word string
		if err := json.Unmarshal(text, &word); err != nil {
			panic(fmt.Sprintf("%s is written as %s", of, text))
		}
		if valueOf(read.Elem()) == value {
			if first < 0 {
				first = value
			}
			found.Words = append(found.Words, word)
		} else if valueOf(read.Elem()) == first && (found.Alias == nil || *found.Alias == word) {
			found.Alias = &word
		} else {
			panic(fmt.Sprintf("%s reads %s as something else than its first word", of, text))
		}
	}
	for value := range 256 {
		each := reflect.New(of).Elem()
		if each.CanUint() {
			each.SetUint(uint64(value))
		} else {
			each.SetInt(int64(value))
		}
		if text, err := json.Marshal(each.Interface()); err == nil {
			try(value, text)
		}
	}
	try(-1, []byte(`""`))
	return found
}

func valueOf(each reflect.Value) int {
	if each.CanUint() {
		return int(each.Uint())
	}
	return int(each.Int())
}
