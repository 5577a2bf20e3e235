package review

import (
	"cmp"
	"encoding"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"weir/infra/stack/config"
	"weir/provision/machine/properties"
)

// plain formats a value on one line, without its unset keys and its name. An unset value yields "".
func plain(v reflect.Value) string {
	if v.IsZero() {
		return ""
	}
	return format(v)
}

func format(v reflect.Value) string {
	if m, ok := v.Interface().(encoding.TextMarshaler); ok {
		text, _ := m.MarshalText() // the config's types never fail
		return string(text)
	}
	var parts []string
	switch v.Kind() {
	case reflect.Pointer:
		return format(v.Elem())
	case reflect.Struct:
		for _, f := range config.Fields(v.Type()) {
			if value := v.FieldByIndex(f.Index); !value.IsZero() && f.Name != "Name" {
				parts = append(parts, f.Tag.Get("yaml")+": "+nested(value))
			}
		}
	case reflect.Map:
		all := entries(v)
		for _, key := range unionOfKeys(all, nil) {
			text := nested(all[key])
			if v.Type() == reflect.TypeFor[config.Settings]() {
				text = settingText(key, text, true)
			}
			parts = append(parts, key+": "+text)
		}
	case reflect.Slice:
		for _, item := range v.Seq2() {
			parts = append(parts, nested(item))
		}
	case reflect.Float64:
		return strconv.FormatFloat(v.Float(), 'f', -1, 64)
	default:
		return fmt.Sprint(v.Interface())
	}
	return strings.Join(parts, ", ")
}

// nested formats a value inside another one, in the flow style of YAML.
func nested(v reflect.Value) string {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		if name := v.FieldByName("Name"); name.IsValid() {
			return "{" + strings.TrimSuffix("name: "+name.String()+", "+format(v), ", ") + "}"
		}
		return "{" + format(v) + "}"
	case reflect.Map:
		return "{" + format(v) + "}"
	case reflect.Slice:
		return "[" + format(v) + "]"
	}
	return format(v)
}

// credentialSetting matches the names of settings that usually hold a credential.
var credentialSetting = regexp.MustCompile(`(?i)(password|secret|token|jaas\.config|[._-]key|user\.info|credentials)$`)

// settingText formats the value of a setting. A credential is hidden, because a summary is copied to logs and comments.
func settingText(name, value string, set bool) string {
	switch {
	case !set:
		return ""
	case credentialSetting.MatchString(name) || properties.Sensitive(name, ""):
		return config.Redacted
	}
	return cmp.Or(value, `""`)
}
