//! The two promises to users. If a test here fails, their files or programs break: fix the product.
//!
//! - What users stored opens whole, for ever. `stored/` has a folder for each format, and `formats/` has the
//!   cases that open those files. A name such as `trial_v46.json` ends with the `SIM_VERSION` that wrote it.
//!   When a format changes, add a file and its cases. `stored/programs/` and the folders of
//!   `stored/projects/` hold the programs that the files run.
//! - A program or command line that follows the manual of commit fa53e700 keeps working. `manual/` has them.

#![allow(clippy::unwrap_used, reason = "all of this is test code")]

mod formats;
mod manual;
mod program;
mod store;
mod table;
