// Linked into the static program by `cargo xtask package`.
//
// glibc reads /etc/nsswitch.conf, and loads the modules that it names (myhostname, systemd, sss) with dlopen, even in a
// static program. Those belong to the system's own version of glibc, and can crash in ours. `files` and `dns` are part
// of the library itself since glibc 2.34, so the program uses only them.

#include <features.h>
#include <nss.h>

#if !__GLIBC_PREREQ(2, 34)
#error "the static program needs glibc 2.34 or newer on the machine that builds it"
#endif

__attribute__((constructor)) static void use_built_in_name_services(void) {
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("initgroups", "files");
}
