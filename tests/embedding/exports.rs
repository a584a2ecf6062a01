//! The size of the public API.

/// Each name is a promise to users. Before you raise this, see whether a script can do what the new name is for.
const MAX_NAMES: usize = 60;

#[test]
fn the_crate_exports_few_names_and_lists_each_of_them() {
    let mut names = Vec::new();
    for item in include_str!("../../src/lib.rs").split("\npub ").skip(1) {
        let (item, _) = item.split_once(';').unwrap();
        assert!(
            item.starts_with("use ") && !item.contains('*'),
            "`pub {item}` may export names that are not counted"
        );

        let paths = item.split(',').map(|path| path.trim_end_matches(['}', '\n']));
        names.extend(paths.filter_map(|path| Some(path.rsplit_once([' ', ':', '{'])?.1)));
    }

    assert!(names.contains(&"Host"), "{names:?}");
    assert!(names.len() <= MAX_NAMES, "{} names: {names:?}", names.len());
}
