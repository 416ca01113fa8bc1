// Outline describes Go files with Go's own parser, so that seaworthy-go need not guess from their text.
//
// Its argument is a file with a JSON list of paths. It prints one JSON value for each. A file with errors is described as far as it
// can be parsed: the build reports them.
package main

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"log"
	"os"
	"strconv"
	"strings"
)

// outline describes a file.
type outline struct {
	Imports   []string   `json:",omitempty"`
	Types     []string   `json:",omitempty"`
	Functions []function `json:",omitempty"`
	// Assignments are the statements that set an exported field, also in a literal.
	Assignments []assignment `json:",omitempty"`
	// Code has the tokens of the file, without comments and white space.
	Code string
}

// function describes a function or a method.
type function struct {
	// Receiver is the type of the receiver, such as "*Raft", without its type parameters.
	Receiver, Name string
	// Parameters has the code of the type of each parameter.
	Parameters []string `json:",omitempty"`
	// First and Last are its lines in the file, whatever a //line comment says.
	First, Last int
}

// assignment is a statement that sets a field. It begins at the byte Offset, where a statement can be inserted.
type assignment struct {
	Field  string
	Offset int
}

func main() {
	var paths []string
	list, err := os.ReadFile(os.Args[1])
	if err == nil {
		err = json.Unmarshal(list, &paths)
	}
	if err != nil {
		log.Fatal(err)
	}

	encoder := json.NewEncoder(os.Stdout)
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err == nil {
			err = encoder.Encode(describe(source))
		}
		if err != nil {
			log.Fatal(err)
		}
	}
}

func describe(source []byte) outline {
	files := token.NewFileSet()
	file, _ := parser.ParseFile(files, "", source, parser.SkipObjectResolution)
	result := outline{Code: code(source)}

	for _, imported := range file.Imports {
		if path, err := strconv.Unquote(imported.Path.Value); err == nil {
			result.Imports = append(result.Imports, path)
		}
	}
	for _, declaration := range file.Decls {
		switch declaration := declaration.(type) {
		case *ast.FuncDecl:
			result.Functions = append(result.Functions, describeFunction(declaration, files, source))
		case *ast.GenDecl:
			for _, spec := range declaration.Specs {
				if declared, isType := spec.(*ast.TypeSpec); isType {
					result.Types = append(result.Types, declared.Name.Name)
				}
			}
		}
	}

	ast.Inspect(file, func(node ast.Node) bool {
		for _, statement := range statementsOf(node) {
			for _, field := range fieldsSetBy(statement) {
				result.Assignments = append(result.Assignments, assignment{field, files.PositionFor(statement.Pos(), false).Offset})
			}
		}
		return true
	})
	return result
}

// statementsOf returns the statements of a block or a case.
func statementsOf(node ast.Node) []ast.Stmt {
	switch node := node.(type) {
	case *ast.BlockStmt:
		return node.List
	case *ast.CaseClause:
		return node.Body
	case *ast.CommClause:
		return node.Body
	}
	return nil
}

// fieldsSetBy returns the exported fields that an assignment sets, or that the literals of an assignment, a return or a
// send name.
func fieldsSetBy(statement ast.Stmt) (fields []string) {
	add := func(name *ast.Ident) {
		if name.IsExported() {
			fields = append(fields, name.Name)
		}
	}

	switch statement := statement.(type) {
	case *ast.AssignStmt:
		for _, target := range statement.Lhs {
			if selector, isField := target.(*ast.SelectorExpr); isField {
				add(selector.Sel)
			}
		}
	case *ast.ReturnStmt, *ast.SendStmt:
	default:
		return nil
	}

	ast.Inspect(statement, func(node ast.Node) bool {
		if pair, isPair := node.(*ast.KeyValueExpr); isPair {
			if name, isName := pair.Key.(*ast.Ident); isName {
				add(name)
			}
		}
		_, isFunction := node.(*ast.FuncLit)
		return !isFunction
	})
	return fields
}

func describeFunction(declaration *ast.FuncDecl, files *token.FileSet, source []byte) function {
	position := func(at token.Pos) token.Position { return files.PositionFor(at, false) }
	codeOf := func(node ast.Node) string {
		start := position(node.Pos()).Offset
		return code(source[start:max(start, position(node.End()).Offset)])
	}

	result := function{Name: declaration.Name.Name, First: position(declaration.Pos()).Line, Last: position(declaration.End()).Line}
	if declaration.Recv != nil && len(declaration.Recv.List) > 0 {
		result.Receiver, _, _ = strings.Cut(codeOf(declaration.Recv.List[0].Type), "[")
	}
	for _, parameter := range declaration.Type.Params.List {
		for range max(len(parameter.Names), 1) {
			result.Parameters = append(result.Parameters, codeOf(parameter.Type))
		}
	}
	return result
}

// code returns the tokens of a source, one after the other.
func code(source []byte) string {
	var tokens scanner.Scanner
	tokens.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)

	var all strings.Builder
	for {
		switch _, kind, text := tokens.Scan(); {
		case kind == token.EOF:
			return all.String()
		case kind == token.SEMICOLON:
		case text != "":
			all.WriteString(text)
		default:
			all.WriteString(kind.String())
		}
	}
}
