// Command gitops says how Argo CD and Flux judge the object on its input. It
// runs the script in its argument with Argo CD's Lua and libraries, and asks
// Flux's kstatus.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	lua "github.com/yuin/gopher-lua"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func toLua(l *lua.LState, value any) lua.LValue {
	table := l.NewTable()
	switch typed := value.(type) {
	case bool:
		return lua.LBool(typed)
	case int64:
		return lua.LNumber(typed)
	case string:
		return lua.LString(typed)
	case []any:
		for _, item := range typed {
			table.Append(toLua(l, item))
		}
	case map[string]any:
		for key, item := range typed {
			table.RawSetString(key, toLua(l, item))
		}
	default:
		return lua.LNil
	}
	return table
}

func main() {
	input, err := io.ReadAll(os.Stdin)
	check(err)
	var object unstructured.Unstructured
	check(object.UnmarshalJSON(input))
	flux, err := status.Compute(&object)
	check(err)

	// Without useOpenLibs, Argo CD has no library for strings.
	l := lua.NewState(lua.Options{SkipOpenLibs: true})
	for _, open := range []lua.LGFunction{lua.OpenPackage, lua.OpenBase, lua.OpenTable} {
		l.Push(l.NewFunction(open))
		l.Call(0, 0)
	}
	l.SetGlobal("obj", toLua(l, object.Object))
	check(l.DoString(os.Args[1]))
	health := l.CheckTable(-1)
	output, err := json.Marshal(map[string]string{
		"argo":    health.RawGetString("status").String(),
		"message": health.RawGetString("message").String(),
		"flux":    flux.Status.String(),
	})
	check(err)
	fmt.Println(string(output))
}
