fn label(name) {
    let short = name.truncate(2);
    `server ${short}`
}
