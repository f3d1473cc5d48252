package main

import (
	"reflect"
	"strings"

	"github.com/alecthomas/kong"
)

// foldEnums makes all enum flags and arguments case-insensitive.
func foldEnums(k *kong.Kong) error {
	return kong.Visit(k.Model, func(node kong.Visitable, next kong.Next) error {
		if v, ok := node.(*kong.Value); ok && v.Enum != "" {
			exact := v.Mapper
			v.Mapper = kong.MapperFunc(func(ctx *kong.DecodeContext, target reflect.Value) error {
				err := exact.Decode(ctx, target)
				if word := reflect.Indirect(target); word.Kind() == reflect.String {
					word.SetString(strings.ToLower(word.String()))
				}
				return err
			})
		}
		return next(nil)
	})
}
