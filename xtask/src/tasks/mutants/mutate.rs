//! Finds the mutants of a file. Each edit calls a function of `switch.rs`.
//!
//! A mutant forces a condition, drops a clause, swaps `&&` and `||` or `min` and `max`, moves the boundary of
//! a comparison, changes an added or subtracted 1, or deletes a statement. Tests, logs, constant functions
//! and the conditions of panics get none.
//!
//! Mutants are numbered in the order of this walk. A change to it renumbers the examples' `mutants.tsv`.

use super::schema::{Edit, Mutant, Schema};
use super::syntax;
use anyhow::{Context, Result};
use proc_macro2::Span;
use std::ops::Range;
use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{
    Attribute, BinOp, Block, Expr, ExprBinary, ExprCall, ExprIf, ImplItem, Item, Local, Pat, ReturnType,
    Signature, Stmt,
};

/// The kind of a mutant, and the value that it gives to a condition.
type Forced = (&'static str, bool);

const TRUE: Forced = ("condition_true", true);
const FALSE: Forced = ("condition_false", false);

/// Adds the mutants of a file to a schema.
pub(super) fn add_file(schema: &mut Schema, file: &'static str, text: &str) -> Result<()> {
    let syntax = syn::parse_file(text).with_context(|| format!("cannot parse {file}"))?;
    Walk { schema, file, function: String::new() }.visit_file(&syntax);
    Ok(())
}

struct Walk<'a> {
    schema: &'a mut Schema,
    file: &'static str,
    function: String,
}

impl Walk<'_> {
    /// Adds a mutant, and returns its number.
    fn add(&mut self, kind: &'static str, span: Span) -> usize {
        let start = span.start();
        let function = self.function.clone();
        let mutant = Mutant { file: self.file, line: start.line, column: start.column + 1, function, kind };
        self.schema.mutants.push(mutant);
        self.schema.mutants.len() - 1
    }

    fn replace(&mut self, mutant: usize, bytes: Range<usize>, text: &str) {
        self.schema.edits.push(Edit { mutant, bytes, text: text.into() });
    }

    fn before(&mut self, mutant: usize, span: Span, text: &str) {
        let start = span.byte_range().start;
        self.replace(mutant, start..start, text);
    }

    fn after(&mut self, mutant: usize, span: Span, text: &str) {
        let end = span.byte_range().end;
        self.replace(mutant, end..end, text);
    }

    fn function(&mut self, attributes: &[Attribute], signature: &Signature, body: &Block) {
        if !syntax::is_conditional(attributes) && signature.constness.is_none() && signature.ident != "fmt" {
            self.function = signature.ident.to_string();
            self.block(body, matches!(signature.output, ReturnType::Default));
        }
    }

    /// Visits a block. `is_unit` says that its value is not used.
    fn block(&mut self, block: &Block, is_unit: bool) {
        for (index, statement) in block.stmts.iter().enumerate() {
            let is_last = index + 1 == block.stmts.len();
            match statement {
                _ if syntax::is_log(statement) => {}
                Stmt::Expr(expression, semicolon) if semicolon.is_some() || is_unit || !is_last => {
                    self.statement(expression, statement.span());
                }
                Stmt::Local(Local { pat: Pat::Wild(_), init: Some(value), .. }) => {
                    self.statement(&value.expr, statement.span());
                }
                _ => self.visit_stmt(statement),
            }
        }
    }

    /// Visits an expression whose value is not used. `span` is that of its whole statement.
    fn statement(&mut self, expression: &Expr, span: Span) {
        let Some(kind) = syntax::deletion(expression) else { return self.control(expression, true) };
        let number = self.add(kind, span);
        self.before(number, span, &format!("{{ if !crate::mutant::on({number}) {{ "));
        self.visit_expr(expression);
        self.after(number, span, "; } }");
    }

    /// Visits an expression that may contain statements.
    fn control(&mut self, expression: &Expr, is_unit: bool) {
        match expression {
            Expr::If(branch) => self.branch(branch, is_unit),
            Expr::Match(choice) => {
                self.visit_expr(&choice.expr);
                for arm in &choice.arms {
                    if let Some((_, guard)) = &arm.guard {
                        self.condition(guard, &[TRUE, FALSE]);
                    }
                    if is_unit {
                        self.statement(&arm.body, arm.body.span());
                    } else {
                        self.visit_expr(&arm.body);
                    }
                }
            }
            Expr::While(repeat) => {
                self.condition(&repeat.cond, &[FALSE]);
                self.block(&repeat.body, true);
            }
            Expr::ForLoop(repeat) => {
                self.visit_expr(&repeat.expr);
                self.block(&repeat.body, true);
            }
            Expr::Loop(repeat) => self.block(&repeat.body, true),
            Expr::Block(inner) => self.block(&inner.block, is_unit),
            _ => self.visit_expr(expression),
        }
    }

    fn branch(&mut self, branch: &ExprIf, is_unit: bool) {
        let body = &branch.then_branch.stmts;
        if branch.else_branch.is_none() && body.iter().all(syntax::is_log) {
            return;
        }

        if !body.first().is_some_and(syntax::is_panic) {
            self.condition(&branch.cond, &[TRUE, FALSE]);
        }
        self.block(&branch.then_branch, is_unit || branch.else_branch.is_none());
        if let Some((_, otherwise)) = &branch.else_branch {
            self.control(otherwise, is_unit);
        }
    }

    /// Forces a condition to each of these values.
    fn condition(&mut self, condition: &Expr, values: &[Forced]) {
        if syntax::binds(condition) || matches!(condition, Expr::Lit(_)) {
            return self.operator(condition);
        }

        let span = condition.span();
        let mut numbers = Vec::new();
        for (kind, value) in values {
            let number = self.add(kind, span);
            self.before(number, span, &format!("crate::mutant::force({number}, {value}, "));
            numbers.push(number);
        }
        self.operator(syntax::without_parentheses(condition));
        for number in numbers {
            self.after(number, span, ")");
        }
    }

    /// Mutates the outermost operator of a condition.
    fn operator(&mut self, condition: &Expr) {
        let Expr::Binary(binary) = condition else { return self.visit_expr(condition) };
        match binary.op {
            BinOp::And(_) if syntax::binds(condition) => {
                self.clause(&binary.left, true);
                self.clause(&binary.right, true);
            }
            BinOp::And(_) => self.connective(binary, true),
            BinOp::Or(_) => self.connective(binary, false),
            BinOp::Lt(_) => self.boundary(binary, "<", "<="),
            BinOp::Le(_) => self.boundary(binary, "<=", "<"),
            BinOp::Gt(_) => self.boundary(binary, ">", ">="),
            BinOp::Ge(_) => self.boundary(binary, ">=", ">"),
            _ => visit::visit_expr(self, condition),
        }
    }

    /// Swaps `&&` and `||`. The right side is still evaluated only if it is needed.
    fn connective(&mut self, binary: &ExprBinary, is_and: bool) {
        let number = self.add(if is_and { "and_to_or" } else { "or_to_and" }, binary.op.span());
        let test = format!("; if crate::mutant::needs_right({number}, {is_and}, mutant_left) {{ ");
        self.before(number, binary.span(), "({ let mutant_left: bool = ");
        self.clause(&binary.left, is_and);
        self.replace(number, binary.op.span().byte_range(), &test);
        self.clause(&binary.right, is_and);
        self.after(number, binary.span(), " } else { mutant_left } })");
    }

    /// Drops one side of `&&` or `||`, by forcing it to the neutral value.
    fn clause(&mut self, clause: &Expr, is_and: bool) {
        match clause {
            Expr::Binary(ExprBinary { op: BinOp::And(_), .. }) if is_and => self.operator(clause),
            Expr::Binary(ExprBinary { op: BinOp::Or(_), .. }) if !is_and => self.operator(clause),
            _ => self.condition(clause, &[(if is_and { "clause_true" } else { "clause_false" }, is_and)]),
        }
    }

    fn boundary(&mut self, binary: &ExprBinary, usual: &str, changed: &str) {
        let number = self.add("boundary", binary.op.span());
        self.before(number, binary.span(), &format!("crate::mutant::boundary({number}, match (&("));
        self.visit_expr(&binary.left);
        self.replace(number, binary.op.span().byte_range(), "), &(");
        self.visit_expr(&binary.right);
        self.after(number, binary.span(), &format!(")) {{ (a, b) => (*a {usual} *b, *a {changed} *b) }})"));
    }

    /// Changes the literal 1 at `span` to 0 and to 2.
    fn one(&mut self, span: Span) {
        let mut numbers = Vec::new();
        for (kind, value) in [("one_to_0", 0), ("one_to_2", 2)] {
            let number = self.add(kind, span);
            self.before(number, span, &format!("(if crate::mutant::on({number}) {{ {value} }} else {{ "));
            numbers.push(number);
        }
        for number in numbers {
            self.after(number, span, " })");
        }
    }

    /// Swaps `min` and `max`.
    fn extreme(&mut self, call: &ExprCall, is_min: bool) {
        let number = self.add("min_max", call.func.span());
        self.replace(number, call.func.span().byte_range(), "crate::mutant::extreme");
        self.after(number, call.paren_token.span.open(), &format!("{number}, {is_min}, "));
        visit::visit_expr_call(self, call);
    }
}

impl<'ast> Visit<'ast> for Walk<'_> {
    fn visit_item(&mut self, item: &'ast Item) {
        match item {
            Item::Fn(function) => self.function(&function.attrs, &function.sig, &function.block),
            Item::Impl(block) if !syntax::is_conditional(&block.attrs) => visit::visit_item_impl(self, block),
            Item::Mod(module) if !syntax::is_conditional(&module.attrs) => {
                visit::visit_item_mod(self, module)
            }
            _ => {}
        }
    }

    fn visit_impl_item(&mut self, item: &'ast ImplItem) {
        if let ImplItem::Fn(function) = item {
            self.function(&function.attrs, &function.sig, &function.block);
        }
    }

    // An expression in a type is a constant.
    fn visit_type(&mut self, _: &'ast syn::Type) {}

    fn visit_expr(&mut self, expression: &'ast Expr) {
        match expression {
            Expr::If(_) | Expr::Match(_) | Expr::Block(_) => self.control(expression, false),
            Expr::While(_) | Expr::ForLoop(_) | Expr::Loop(_) => self.control(expression, false),
            // The length of an array is a constant.
            Expr::Repeat(_) => {}
            _ if syntax::is_decision(expression) => self.condition(expression, &[TRUE, FALSE]),
            Expr::Binary(ExprBinary { left, op: BinOp::Add(_) | BinOp::Sub(_), right, .. })
                if syntax::is_one(right) =>
            {
                self.visit_expr(left);
                self.one(right.span());
            }
            Expr::Call(call) if syntax::calls_with_two(call, "min") => self.extreme(call, true),
            Expr::Call(call) if syntax::calls_with_two(call, "max") => self.extreme(call, false),
            _ => visit::visit_expr(self, expression),
        }
    }
}
