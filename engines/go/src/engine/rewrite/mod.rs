//! Changes a module before it is compiled: it counts its work, runs faster, has a limited memory, and exports
//! its globals.
//!
//! Compiled code stays in the cache until a source that `build.rs` lists changes. A value from another module
//! may reach the result only if that module is in the list.

mod function;
pub(super) mod imports;

use super::memory::{LARGE, SIZE_MAX, spare};
use function::Context;
use imports::{HOST_MODULE, is_offered};
use seaworthy_cli::go_build::BuildError;
use wasm_encoder::reencode::{Reencode, RoundtripReencoder};
use wasm_encoder::{
    BlockType, BranchHints, CodeSection, ConstExpr, ExportKind, ExportSection, Function, FunctionSection,
    GlobalSection, GlobalType, MemorySection, MemoryType, RawSection, TypeSection, ValType,
};
use wasmparser::{FunctionBody, Parser, Payload, TypeRef};

/// Go's number of the first function that is not imported.
pub(super) const FIRST_FUNCTION: u32 = 0x1000;
/// The globals with Go's stack pointer and its current goroutine.
const STACK_POINTER: u32 = 0;
const GOROUTINE: u32 = 2;

/// Where a function with a loop keeps its registers while it asks for a portion. Go has this space for the
/// arguments of a program in a browser.
pub(super) const REGISTERS: u64 = 4096;
pub(super) const REGISTERS_SIZE: u64 = 48 * 8;
/// The bit that such a function sets in its program counter when it asks.
pub(super) const IN_LOOP: u64 = 1 << 47;
/// The portion that makes it call the function whose address is below its return address.
pub(super) const INTERRUPT: i64 = -1;

type Error = Box<dyn std::error::Error>;

/// Returns the exported name of a global. The last one has the units of work that are left of a portion.
pub(super) fn global_name(index: u32) -> String {
    format!("global {index}")
}

/// Returns the changed module.
pub(super) fn module(wasm: &[u8]) -> Result<Vec<u8>, BuildError> {
    rewrite(wasm).map_err(|error| BuildError::Engine(format!("cannot run the program: {error}")))
}

/// What is known of a module before it is changed.
#[derive(Default)]
struct Survey<'a> {
    types: u32,
    imports: u32,
    globals: u32,
    /// The index of the import `refuel`.
    refuel: Option<u32>,
    has_step: bool,
    is_large: bool,
    bodies: Vec<FunctionBody<'a>>,
    /// The number of parameters of each type, and the type of each function.
    parameters: Vec<u32>,
    function_types: Vec<u32>,
}

fn unknown_import(module: &str, name: &str) -> String {
    format!(
        "it imports {name:?} from {module:?}, which a simulated node does not have. \
         Leave out the code with that `go:wasmimport` when the build tag `seaworthy` is set"
    )
}

fn survey<'a>(payloads: &[Payload<'a>]) -> Result<Survey<'a>, Error> {
    let mut survey = Survey::default();
    for payload in payloads {
        match payload {
            Payload::TypeSection(types) => {
                survey.types = types.count();
                for signature in types.clone().into_iter_err_on_gc_types() {
                    survey.parameters.push(signature?.params().len() as u32);
                }
            }
            Payload::ImportSection(imports) => {
                for import in imports.clone().into_imports() {
                    let wasmparser::Import { module, name, ty } = import?;
                    if !is_offered(module, name) || !matches!(ty, TypeRef::Func(_)) {
                        return Err(unknown_import(module, name).into());
                    }

                    if (module, name) == (HOST_MODULE, "refuel") {
                        survey.refuel.get_or_insert(survey.imports);
                    }
                    survey.imports += 1;
                }
            }
            Payload::FunctionSection(types) => {
                survey.function_types = types.clone().into_iter().collect::<Result<_, _>>()?
            }
            Payload::GlobalSection(globals) => survey.globals = globals.count(),
            Payload::ExportSection(exports) => {
                let has = |name| exports.clone().into_iter().flatten().any(|export| export.name == name);
                survey.has_step = has("step");
                survey.is_large = has(LARGE);
            }
            Payload::CodeSectionEntry(body) => survey.bodies.push(body.clone()),
            _ => {}
        }
    }

    Ok(survey)
}

fn rewrite(wasm: &[u8]) -> Result<Vec<u8>, Error> {
    let payloads = Parser::new(0).parse_all(wasm).collect::<Result<Vec<_>, _>>()?;
    let survey = survey(&payloads)?;
    let Survey { refuel: Some(refuel), has_step: true, .. } = survey else {
        return Err("it was not built with Seaworthy's overlay and its Go module".into());
    };

    let mut module = wasm_encoder::Module::new();
    let mut copier = RoundtripReencoder;
    for payload in payloads {
        match payload {
            Payload::TypeSection(old) => {
                let mut types = TypeSection::new();
                copier.parse_type_section(&mut types, old)?;
                types.ty().function([ValType::I32, ValType::I32], [ValType::I32]);
                module.section(&types);
            }
            Payload::FunctionSection(old) => {
                let mut functions = FunctionSection::new();
                copier.parse_function_section(&mut functions, old)?;
                module.section(functions.function(survey.types));
            }
            Payload::MemorySection(old) => {
                let old = old.into_iter().next().ok_or("it has no memory")??;
                let spare = spare(survey.is_large);
                let minimum = old.initial.saturating_add(spare as u64 >> 16);
                let maximum = SIZE_MAX as u64 >> 16;
                if minimum > maximum {
                    return Err(
                        format!("its variables need more than {} MiB", (SIZE_MAX - spare) >> 20).into()
                    );
                }

                let memory = MemoryType { minimum, maximum: Some(maximum), ..copier.memory_type(old)? };
                module.section(MemorySection::new().memory(memory));
            }
            Payload::GlobalSection(old) => {
                let mut globals = GlobalSection::new();
                copier.parse_global_section(&mut globals, old)?;
                let fuel = GlobalType { val_type: ValType::I64, mutable: true, shared: false };
                module.section(globals.global(fuel, &ConstExpr::i64_const(0)));
            }
            Payload::ExportSection(old) => {
                let mut exports = ExportSection::new();
                copier.parse_export_section(&mut exports, old)?;
                for index in 0..=survey.globals {
                    exports.export(&global_name(index), ExportKind::Global, index);
                }
                module.section(&exports);
            }
            Payload::CodeSectionStart { .. } => {
                let (hints, code) = code(wasm, &survey, refuel)?;
                module.section(&hints).section(&code);
            }
            // Only profilers need the names of functions.
            Payload::CustomSection(section) if section.name() != "name" => {}
            other => {
                if let Some((id, range)) = other.as_section() {
                    module.section(&RawSection { id, data: &wasm[range] });
                }
            }
        }
    }

    Ok(module.finish())
}

fn code(wasm: &[u8], survey: &Survey<'_>, refuel: u32) -> Result<(BranchHints, CodeSection), Error> {
    let mut hints = BranchHints::new();
    let mut code = CodeSection::new();
    let imports = survey.imports;
    let fuel = survey.globals;
    let ask = imports + survey.bodies.len() as u32;

    for ((index, body), signature) in (0..).zip(&survey.bodies).zip(&survey.function_types) {
        let parameters = *survey.parameters.get(*signature as usize).ok_or("a function has no type")?;
        let context = Context { number: FIRST_FUNCTION + index, parameters, imports, fuel, ask };
        let (function, unlikely) = function::rewrite(wasm, body, context)?;
        if !unlikely.is_empty() {
            hints.function_hints(imports + index, unlikely);
        }
        code.function(&function);
    }

    // The function `ask` gets the next portion. Its parameters are the two halves of the caller's program
    // counter. It returns whether the caller is interrupted.
    let mut ask = Function::new([]);
    let mut body = ask.instructions();
    body.local_get(0).i64_extend_i32_u().i64_const(16).i64_shl().local_get(1).i64_extend_i32_u().i64_or();
    body.global_get(STACK_POINTER).global_get(GOROUTINE).i32_wrap_i64().global_get(fuel);
    body.call(refuel).global_set(fuel);
    body.global_get(fuel).i64_const(INTERRUPT).i64_ne().if_(BlockType::Empty).i32_const(0).return_().end();
    body.global_get(STACK_POINTER).i32_const(8).i32_sub().global_set(STACK_POINTER).i32_const(1).end();
    code.function(&ask);
    Ok((hints, code))
}
