//! Recognises the kinds of Rust code that get mutants, and those that get none.

use syn::{Attribute, BinOp, Expr, ExprCall, Lit, Stmt};

/// Returns whether an item is a test, or is compiled only with some features.
pub(super) fn is_conditional(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| attribute.path().is_ident("cfg") || attribute.path().is_ident("test"))
}

fn calls_macro(statement: &Stmt, names: &[&str]) -> bool {
    let path = match statement {
        Stmt::Macro(call) => &call.mac.path,
        Stmt::Expr(Expr::Macro(call), _) => &call.mac.path,
        _ => return false,
    };
    names.iter().any(|name| path.is_ident(name))
}

pub(super) fn is_log(statement: &Stmt) -> bool {
    match statement {
        Stmt::Expr(Expr::MethodCall(call), _) => call.method.to_string().starts_with("log_"),
        _ => calls_macro(statement, &["trace", "debug", "info", "warn", "error"]),
    }
}

pub(super) fn is_panic(statement: &Stmt) -> bool {
    calls_macro(statement, &["fatal", "panic", "unreachable"])
}

pub(super) fn without_parentheses(expression: &Expr) -> &Expr {
    if let Expr::Paren(inner) = expression { without_parentheses(&inner.expr) } else { expression }
}

/// Returns whether an expression is a comparison, or combines conditions.
pub(super) fn is_decision(expression: &Expr) -> bool {
    use BinOp::{And, Eq, Ge, Gt, Le, Lt, Ne, Or};

    let Expr::Binary(binary) = without_parentheses(expression) else { return false };
    matches!(binary.op, And(_) | Or(_) | Eq(_) | Ne(_) | Lt(_) | Le(_) | Gt(_) | Ge(_))
}

/// Returns whether a condition binds names with `let`. It then cannot be the argument of a call.
pub(super) fn binds(condition: &Expr) -> bool {
    match condition {
        Expr::Let(_) => true,
        Expr::Binary(binary) => binds(&binary.left) || binds(&binary.right),
        _ => false,
    }
}

pub(super) fn is_one(expression: &Expr) -> bool {
    let Expr::Lit(literal) = expression else { return false };
    matches!(&literal.lit, Lit::Int(number) if number.base10_digits() == "1")
}

/// Returns whether a call is one of the function `name` with two arguments.
pub(super) fn calls_with_two(call: &ExprCall, name: &str) -> bool {
    let Expr::Path(function) = &*call.func else { return false };
    call.args.len() == 2 && function.path.segments.last().is_some_and(|last| last.ident == name)
}

/// Returns the kind of the mutant that deletes a statement, if it has one.
pub(super) fn deletion(statement: &Expr) -> Option<&'static str> {
    use BinOp::{AddAssign, BitAndAssign, BitOrAssign, SubAssign};

    match statement {
        Expr::Return(_) | Expr::Break(_) | Expr::Continue(_) => Some("delete_jump"),
        Expr::Assign(_) => Some("delete_assignment"),
        Expr::Binary(binary) => {
            matches!(binary.op, AddAssign(_) | SubAssign(_) | BitOrAssign(_) | BitAndAssign(_))
                .then_some("delete_assignment")
        }
        Expr::Call(_) | Expr::MethodCall(_) | Expr::Try(_) => Some("delete_call"),
        _ => None,
    }
}
