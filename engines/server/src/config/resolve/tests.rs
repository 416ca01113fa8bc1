//! Pins what the keys of a server configuration mean, and which text each error blames. No program runs here.

use crate::config::{ConfigText, NativeConfig, ResolvedConfig, resolve_for_test, resolve_stored};
use seaworthy_node::FaultTolerance;
use seaworthy_outcome::WarningKind;
use seaworthy_scenario::NODES_MAX;
use seaworthy_scenario::project::Document;
use seaworthy_scenario::project::keys::ServerConfig;
use seaworthy_scenario::project::place::{ConfigError, Place};
use sim_core::Span;

const PROGRAM: &str = "program = './store'\nclient = './client'\n";

/// The beginning of a server with roles. Further keys belong to its voters.
const ROLES: &str = "[node.store.roles.voter]\nvotes = true\nserves_clients = true\n";

/// Reads `node.store` of a project file, for a test that sets `keys`.
fn read_for_test(project: &str, keys: &str, has_test_client: bool) -> Result<ResolvedConfig, ConfigError> {
    let project = Some(project.into());
    resolve_stored(&ConfigText { name: "store".into(), project, keys: keys.into(), has_test_client })
}

fn file(keys: &str) -> String {
    format!("[node.store]\n{PROGRAM}{keys}")
}

fn read(keys: &str) -> ResolvedConfig {
    read_for_test(&file(keys), "", false).unwrap_or_else(|error| panic!("{keys}: {error:?}"))
}

fn native(server: &ResolvedConfig) -> &NativeConfig {
    server.native.as_ref().unwrap()
}

fn arguments(server: &ResolvedConfig) -> String {
    Vec::from_iter(server.arguments.iter().map(|argument| argument.text.as_str())).join(" ")
}

fn hooks(server: &ResolvedConfig) -> String {
    let programs = native(server).operator.iter().map(|hook| hook.run.program.text.as_str());
    Vec::from_iter(programs).join(" ")
}

/// Checks that the error of each file points at the text between `«` and `»`.
#[track_caller]
fn assert_blamed(files: impl IntoIterator<Item = String>) {
    for marked in files {
        let text = marked.replace(['«', '»'], "");
        let error = read_for_test(&text, "", false).expect_err(&marked);
        let span = error.place.span();
        let found = format!("{}«{}»{}", &text[..span.start], &text[span.clone()], &text[span.end..]);
        assert_eq!(found, marked, "{error:?}");
    }
}

#[test]
fn a_server_has_three_nodes_and_timeouts_of_one_to_two_seconds_by_default() {
    let server = read("");
    assert_eq!(server.sizes, [3]);
    assert_eq!(server.election_timeout_ns, [1_000_000_000, 2_000_000_000]);
    assert_eq!(server.heartbeat_ns, 100_000_000);
    assert_eq!(server.start_interval, Span::ZERO);
    assert_eq!(server.fault_tolerance, FaultTolerance::Undeclared);
    assert!(!native(&server).catches_panics);
}

#[test]
fn each_key_sets_its_value() {
    type Holds = fn(&ResolvedConfig) -> bool;
    let cases: &[(&str, Holds)] = &[
        ("sizes = [5, 1]", |it| it.sizes == [5, 1]),
        ("election_timeout = ['50ms', '50ms']", |it| it.heartbeat_ns == 5_000_000),
        ("election_timeout = ['2s', '60s']", |it| it.election_timeout_ns == [2_000_000_000, 60_000_000_000]),
        ("heartbeat = '999ms'", |it| it.heartbeat_ns == 999_000_000),
        ("start_interval = '1ms'", |it| it.start_interval == Span::from_millis(1)),
        ("fault_tolerance = 0", |it| it.fault_tolerance == FaultTolerance::Voters(0)),
        ("fault_tolerance = 'minority'", |it| it.fault_tolerance == FaultTolerance::Minority),
        ("disk = '1MiB'", |it| it.disk == Some(1 << 20)),
        ("memory = '1024 GiB'", |it| native(it).memory == Some(1 << 40)),
        ("compares_replicas = true", |it| it.compares_replicas),
        ("panics = 'fail'", |it| !native(it).catches_panics),
        ("panics = 'warn'", |it| native(it).catches_panics),
        ("version = '2'", |it| it.version.as_deref() == Some("2")),
        ("fail_on = ['early_exit', 'early_exit']", |it| it.fail_on == [WarningKind::EarlyExit]),
        ("settings.sync = [true, 2, 'off']", |it| it.settings[0].values == ["true", "2", "off"]),
        ("environment = { B = '1', A = '2' }", |it| it.environment[0].0 == "A"),
        ("working_directory = '/'", |it| native(it).working_directory.is_none()),
        ("working_directory = '/data/'\nfiles = { './a' = '' }", |it| it.files[0].0 == "/data/a"),
        ("working_directory = '/data'\nfiles = { '/a' = '' }", |it| it.files[0].0 == "/a"),
        ("files = { a = '', ab = '' }", |it| it.files.len() == 2),
        ("files = { './ab' = '', a = '' }", |it| it.files.len() == 2),
        ("files.a = { text = '', mode = '400' }", |it| native(it).file_options.modes[0].1 == 0o400),
        ("files.a = { text = '', mode = '777' }", |it| native(it).file_options.modes[0].1 == 0o777),
        ("working_directory = '/data'\nfiles.a = { text = '', writable = true }", |it| {
            native(it).file_options.writable == ["/data/a"]
        }),
        ("sizes = [0x10]", |it| it.sizes == [16]),
        ("settings.a_1 = [+1.5, -2]", |it| it.settings[0].values == ["1.5", "-2"]),
        ("folders = ['a']", |it| native(it).folders[0].path.is_none()),
        ("folders.'/opt' = 'a'", |it| native(it).folders[0].path.as_deref() == Some("/opt")),
        ("operator.after_start = [{ run = ['a'], timeout = '600s', output = 'b' }]", |it| {
            native(it).operator[0].rule.timeout == Span::from_secs(600)
        }),
        ("operator.join = { run = ['a'], no_effect = ['b', 'c'], output = 'd' }", |it| {
            native(it).operator[0].rule.no_effect == ["b", "c"]
        }),
        ("files.a = { text = '', mode = '600' }", |it| {
            native(it).file_options.modes == [("a".into(), 0o600)]
        }),
        ("files.a = { text = '', writable = true }", |it| native(it).file_options.writable == ["a"]),
        ("files.a = { text = '' }", |it| native(it).file_options.writable.is_empty()),
        ("events.prefix = '> '", |it| it.events.as_ref().is_some_and(|events| events.prefix == "> ")),
        ("operator.setup = [['a']]", |it| native(it).operator[0].rule.timeout == Span::from_secs(30)),
    ];

    for (keys, holds) in cases {
        assert!(holds(&read(keys)), "{keys}");
    }
}

#[test]
fn an_error_points_at_the_wrong_value() {
    let keys = [
        "«size» = [3]",
        "sizes = [«0»]",
        "sizes = «[]»",
        "sizes = [3, «3»]",
        "election_timeout = «['2s', '1s']»",
        "election_timeout = «['1s']»",
        "election_timeout = ['1s', «'61s'»]",
        "heartbeat = «'1s'»",
        "start_interval = «'999us'»",
        "fault_tolerance = «-1»",
        "fault_tolerance = «'majority'»",
        "disk = «'0MiB'»",
        "memory = «'1025GiB'»",
        "panics = «'ignore'»",
        "fail_on = [«'anything'»]",
        "settings.«1st» = [1]",
        "settings.a = [1, «'1'»]",
        "environment.«'A=B'» = ''",
        "root = «'{{ index }}'»",
        "before = [«[]»]",
        "like = «'other'»",
        "files.«'../a'» = ''",
        "files = { a = '', «'a/b'» = '' }",
        "files = { './a/b' = '', «a» = '' }",
        "files = { './a' = '', «'/a'» = '' }",
        "working_directory = '/data'\nfiles = { '/data/a' = '', «a» = '' }",
        "files.«'a//b'» = ''",
        "files.«'a/./b'» = ''",
        "files.«'{{ id }}'» = ''",
        "files.a = { «toml» = '' }",
        "version = «2024-01-01»",
        "events = «['a']»",
        "roles.a = «[]»",
        "sizes = [«3.0»]",
        "settings.a = [«nan»]",
        "settings.a = [«9223372036854775808»]",
        "settings.a = [«-9223372036854775809»]",
        "files.a = { text = '', mode = «'1000'» }",
        "sizes = [«1000»]",
        "bugs.«a-b» = ''",
        "environment.«''» = ''",
        "disk = «'1MB'»",
        "user = «''»",
        "root = «'{% if id %}'»",
        "working_directory = «'data'»",
        "folders = «'a'»",
        "folders.«'a'» = 'b'",
        "events = «{ tells = ['role'] }»",
        "events.prefix = «\"a\\nb\"»",
        "events = { prefix = '>', tells = [«'commit'»] }",
        "events = { prefix = '>', differences = [«'other'»] }",
        "operator.leader = «{}»",
        "operator.leader = { run = ['a'], timeout = «'1s'» }",
        "operator.leader = { run = ['a'], no_effect = «'b'» }",
        "operator.setup = [{ run = ['a'], timeout = «'999us'» }]",
        "operator.setup = [{ run = ['a'], output = «'1st'» }]",
        "operator.administer.«'a b'» = ['a']",
        "operator.administer.«setup» = ['a']",
        "files.a = { text = '', mode = «'377'» }",
        "files.a = «{ mode = '600' }»",
        "events.prefix = «' '»",
        "events = { prefix = '>', tells = «[]» }",
        "events = { prefix = '>', tells = ['role', «'other'»] }",
        "operator.leader = { run = ['a'], output = «'b'» }",
        "operator.join = { run = ['a'], timeout = «'1s'» }",
        "operator.join = { run = ['a'], no_effect = «' '» }",
        "operator.setup = [{ run = ['a'], no_effect = «'b'» }]",
        "operator.setup = [{ run = ['a'], timeout = «'601s'» }]",
        "operator.administer.«join» = ['a']",
    ];
    assert_blamed(keys.map(file));
}

#[test]
fn a_server_needs_one_program_and_one_client() {
    let files = [
        "[node.«store»]\nclient = './client'",
        "[node.«store»]\nprogram = './store'",
        "[node.«store»]\ncommand = './node'\nsizes = [1]",
        "[node.store]\nserver = './cmd'\nprogram = «'./store'»",
        "[node.store]\nprogram = './store'\ngo = '.'\nclient = «'./client'»",
        "[node.store]\nserver = './cmd'\ngo = '.'\nmemory = «'1GiB'»",
        "[node.store]\nserver = «'./cmd@v1'»\ngo = '.'",
        "[node.store]\nserver = «'./...'»\ngo = '.'",
        "[node.store]\nserver = «'/cmd'»\ngo = '.'",
        "[node.store]\nserver = «'-x'»\ngo = '.'",
        "[node.store]\nserver = './cmd'\ngo = «''»",
        "[node.store]\nserver = './cmd'\ngo = '.'\nfiles.a = { text = «''», mode = '600' }",
        "[node.store]\nserver = './cmd'\ngo = '.'\nfiles.a = { text = «''», writable = true }",
        "[node.store]\nprogram = './store'\nclient = ['./client', «\"\\u0000\"»]",
        "[node.store]\nclient = './client'\n[node.store.roles.«a»]\nvotes = true\nserves_clients = true",
        "[node.base]\ncommand = './node'\n[node.store]\nlike = «'base'»",
    ];
    assert_blamed(files.map(String::from));
}

#[test]
fn hooks_have_one_order_whatever_that_of_their_keys() {
    let keys = "[node.store.operator]\nadminister = { z = ['z'], y = ['y'] }\nremove = ['remove']\n\
                join = ['join']\nleader = ['leader']\nafter_start = [['start']]\nsetup = [['b'], ['a']]";
    assert_eq!(hooks(&read(keys)), "b a start leader join remove y z");
}

#[test]
fn a_variant_inherits_all_keys_except_the_version_and_the_alternatives_to_its_own() {
    let base = format!("[node.base]\n{PROGRAM}version = '1'\nsizes = [5]\narguments = ['old']\n");
    let project = base + "[node.store]\nlike = 'base'\narguments = ['new']\ngo = '.'";
    let server = read_for_test(&project, "", false).unwrap();

    assert_eq!((server.name.as_str(), server.variant.as_deref()), ("base", Some("store")));
    assert_eq!((arguments(&server).as_str(), &server.sizes[..]), ("new", &[5][..]));
    assert!(server.version.is_none() && native(&server).client.is_none());
    assert_blamed([project.replace("version = '1'", "like = 'store'").replace("'base'", "«'base'»")]);
}

#[test]
fn a_role_inherits_the_keys_around_it_but_only_voters_inherit_the_hooks_on_members() {
    let outer = "arguments = ['outer']\noperator = { after_start = [['start']], leader = ['leader'] }\n";
    let server = read(&format!("{outer}{ROLES}[node.store.roles.proxy]\narguments = ['own']"));
    let [voter, proxy] = &server.roles[..] else { panic!("expected two roles") };

    assert_eq!([arguments(voter), hooks(voter)], ["outer", "start leader"]);
    assert_eq!([arguments(proxy), hooks(proxy)], ["own", "start"]);
    let role = &proxy.role;
    assert!(!role.votes && !role.serves_clients && role.suffers_faults && !role.may_exit);
}

#[test]
fn the_sizes_of_a_cluster_count_the_voters_of_all_roles() {
    let others = "[node.store.roles.witness]\nvotes = true\n[node.store.roles.proxy]\ncount = 2";
    assert_eq!(read(&format!("{ROLES}count = [2, 4]\n{others}")).sizes, [3, 5]);
}

#[test]
fn the_roles_may_have_exactly_the_most_nodes_together() {
    let most = NODES_MAX - 1;
    assert_eq!(read(&format!("{ROLES}count = {most}\n[node.store.roles.proxy]")).sizes, [most]);
}

#[test]
fn an_error_points_at_the_role_or_the_key_that_cannot_work() {
    let keys = [
        "[node.store.roles.«a»]\nserves_clients = true".to_string(),
        "[node.store.roles.«a»]\nvotes = true".to_string(),
        "[node.store.roles.«a»]\nvotes = true\nserves_clients = true\nsuffers_faults = false".to_string(),
        format!("sizes = «[3]»\n{ROLES}"),
        format!("operator.setup = «[['a']]»\n{ROLES}"),
        format!("arguments = «['a']»\n{ROLES}arguments = ['b']"),
        format!("operator.leader = «['a']»\n{ROLES}operator.leader = ['b']"),
        format!("{ROLES}«sizes» = [3]"),
        "roles = «{}»".to_string(),
        format!("{ROLES}count = «0»"),
        format!("{ROLES}[node.store.roles.«Proxy»]"),
        format!("operator.join = «['a']»\n{ROLES}operator.join = ['b']\n[node.store.roles.proxy]"),
        format!("{}count = [1, {NODES_MAX}]\n[node.store.roles.proxy]", ROLES.replace("voter", "«voter»")),
        format!("{ROLES}«heartbeat» = '1ms'"),
        format!("{ROLES}[node.store.roles.«witness»]\nvotes = true\ncount = [1, 2]"),
        format!("{ROLES}[node.store.roles.proxy]\noperator.leader = «['a']»"),
    ];
    assert_blamed(keys.iter().map(|keys| file(keys)));
}

#[test]
fn the_keys_of_a_test_replace_those_of_the_file_one_by_one() {
    let project = file(&format!("heartbeat = '1ms'\n{ROLES}count = 3\narguments = ['old']"));
    let server =
        read_for_test(&project, "heartbeat = '2ms'\nroles.voter.arguments = ['new']", false).unwrap();
    assert_eq!((server.heartbeat_ns, &server.sizes[..]), (2_000_000, &[3][..]));
    assert_eq!(arguments(&server), "new");

    let call = Place::caller();
    let keys = ServerConfig { heartbeat: Some(call.holding(Span::ZERO)), ..ServerConfig::default() };
    let error =
        resolve_for_test(&call.holding("store".to_string()), Some(&project), &keys, false).unwrap_err();
    assert_eq!((error.place, error.message.starts_with("expected 1ms to")), (call, true));
}

#[test]
fn an_error_says_what_was_found_and_what_was_expected() {
    for (keys, message) in [
        ("sizes = 3", "expected a list, with the default first; this is a TOML integer"),
        ("arguments = [true]", "expected a string; this is a TOML boolean"),
        ("arguments = [inf]", "expected a string; this is a TOML float"),
        ("arguments = [nan]", "expected a string; this is a TOML float"),
        ("arguments = [99999999999999999999]", "expected a string; this is a TOML integer"),
        ("sizes = [inf]", "this number is out of range: expected a number of nodes"),
        ("version = 2024-01-01", "expected a string in quotes; this is a TOML datetime"),
        ("argument = []", "`roles`\ndid you mean `arguments`?"),
        ("files.a.conf = ''", "`writable`\nput quotes around a path with a dot"),
        ("roles.a.sizes = [1]", "a role has a `count` in place of `sizes`"),
        ("roles.a.bugs = {}", "`bugs` holds for the whole cluster: move it to `[node.NAME]`"),
    ] {
        let error = read_for_test(&file(keys), "", false).unwrap_err();
        assert!(error.message.ends_with(message), "{keys}: {error:?}");
    }
}

#[test]
fn the_stored_keys_of_a_test_mean_what_the_test_has_set() {
    let written = "program = 'a'\nsettings.a = [1.5, 2, true, '\"']\nfault_tolerance = 'minority'\n\
                   files = { a = '', 'b.c' = { text = \"\\n\\u0001\", mode = '600' } }\ndisk = '1GiB'\n\
                   fail_on = ['early_exit']\nevents.prefix = '>'\nelection_timeout = ['1.5s', '2s']\n\
                   roles.z.operator = { setup = [['b'], { run = ['c'] }], join = { run = ['d'] } }\n\
                   roles.m = {}\nroles.a = { votes = true, serves_clients = true, panics = 'warn' }";
    let keys: ServerConfig = Document::parse(written).unwrap().read().unwrap();
    let set = resolve_for_test(&Place::caller().holding("store".to_string()), None, &keys, true).unwrap();
    let stored = resolve_stored(native(&set).text.as_ref().unwrap()).unwrap();

    assert_eq!(stored.essence(), set.essence());
    assert_eq!(stored.role_names(), ["z", "m", "a"]);
    assert_eq!((hooks(&stored.roles[0]).as_str(), stored.disk), ("b c d", Some(1 << 30)));
    assert_eq!(native(&stored).file_options.modes, [("b.c".to_string(), 0o600)]);
    assert!(native(&stored).catches_panics);
}

#[test]
fn the_client_of_a_test_does_not_get_the_files_of_the_configured_client() {
    let keys = "client_folders = ['a']\nclient_root = 'b'\nclient_venv = 'c'";
    for (of_test, has_test_client, has_files) in [("", false, true), ("", true, false), (keys, true, true)] {
        let server = read_for_test(&file(keys), of_test, has_test_client).unwrap();
        let NativeConfig { client, client_folders, client_root, client_venv, .. } = native(&server);
        assert_eq!(client.is_none(), has_test_client);
        assert_eq!(
            [!client_folders.is_empty(), client_root.is_some(), client_venv.is_some()],
            [has_files; 3]
        );
    }
}

#[test]
fn the_role_of_a_variant_keeps_its_position_and_the_keys_that_it_does_not_replace() {
    let base =
        format!("[node.base]\n{PROGRAM}{}arguments = ['old']\ncount = 3\n", ROLES.replace("store", "base"));
    let own = "[node.store]\nlike = 'base'\nroles.proxy.may_exit = true\nroles.voter.arguments = ['new']";
    let server = read_for_test(&(base + own), "", false).unwrap();

    let [voter, proxy] = &server.roles[..] else { panic!("expected two roles") };
    assert_eq!((arguments(voter).as_str(), &voter.role.counts[..]), ("new", &[3][..]));
    assert!(proxy.role.may_exit);
}

#[test]
fn a_key_around_the_roles_is_valid_if_one_role_inherits_it() {
    let outer = "arguments = ['outer']\noperator = { join = ['join'], remove = ['remove'] }\n";
    let first = "[node.store.roles.proxy]\ncount = [1, 2]\noperator.after_start = [['start']]\n";
    let server = read(&format!("{outer}{first}{ROLES}arguments = ['own']\ncount = [3, 5]"));

    let [proxy, voter] = &server.roles[..] else { panic!("expected two roles") };
    assert_eq!([arguments(proxy), hooks(proxy)], ["outer", "start"]);
    assert_eq!([arguments(voter), hooks(voter)], ["own", "join remove"]);
    assert_eq!(server.sizes, [3, 5]);
}
