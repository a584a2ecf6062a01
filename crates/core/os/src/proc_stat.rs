//! Statistics of processes from `/proc`, see `proc_pid_stat(5)`.

use std::fs;

use nix::unistd::{SysconfVar, sysconf};

/// State and resource usage of a process.
#[derive(Debug, Clone, PartialEq)]
pub struct ProcessStat {
    /// A letter such as `R` (running), `T` (stopped) or `Z` (zombie).
    pub state: char,
    /// Process id of the parent.
    pub parent: i32,
    /// Page faults without disk access.
    pub minor_page_faults: u64,
    /// Page faults with disk access.
    pub major_page_faults: u64,
    /// Processor time in user mode, in seconds.
    pub user_time: f64,
    /// Processor time in kernel mode, in seconds.
    pub system_time: f64,
    /// Number of threads.
    pub threads: u64,
    /// Clock ticks between the boot and the start; distinguishes processes with the same id.
    pub start_time: u64,
    /// Virtual memory in bytes.
    pub virtual_size: u64,
    /// Resident memory in bytes.
    pub resident_size: u64,
}

impl ProcessStat {
    /// Reads the statistics of a process; `None` if it does not exist, and on systems without `/proc`.
    pub fn of(pid: i32) -> Option<Self> {
        Self::parse(&fs::read(format!("/proc/{pid}/stat")).ok()?)
    }

    /// Reads the statistics of this process; `None` on systems without `/proc`.
    pub fn current() -> Option<Self> {
        Self::parse(&fs::read("/proc/self/stat").ok()?)
    }

    /// Returns whether all threads of the process have ended.
    ///
    /// The state alone does not tell. A process is a zombie as soon as its main thread has ended, but its files and
    /// ports stay open until the last thread has.
    pub(crate) fn has_ended(&self) -> bool {
        matches!(self.state, 'Z' | 'X') && self.threads <= 1
    }

    fn parse(line: &[u8]) -> Option<Self> {
        // The second field is the name in parentheses, which may contain any byte.
        let after_name = str::from_utf8(line.rsplit(|byte| *byte == b')').next()?).ok()?;
        let fields: Vec<&str> = after_name.split_whitespace().collect();

        // The fields are numbered as in the manual page, where the first one after the name is number 3.
        let field = |number: usize| fields.get(number - 3)?.parse::<u64>().ok();
        let ticks_per_second = system_setting(SysconfVar::CLK_TCK)? as f64;
        Some(Self {
            state: fields.first()?.parse().ok()?,
            parent: field(4)?.try_into().ok()?,
            minor_page_faults: field(10)?,
            major_page_faults: field(12)?,
            user_time: field(14)? as f64 / ticks_per_second,
            system_time: field(15)? as f64 / ticks_per_second,
            threads: field(20)?,
            start_time: field(22)?,
            virtual_size: field(23)?,
            resident_size: field(24)?.saturating_mul(system_setting(SysconfVar::PAGE_SIZE)?),
        })
    }
}

fn system_setting(name: SysconfVar) -> Option<u64> {
    u64::try_from(sysconf(name).ok()??).ok()
}

/// Returns the physical memory of the machine in bytes; `None` on systems without `/proc`.
pub fn physical_memory() -> Option<u64> {
    let text = fs::read_to_string("/proc/meminfo").ok()?;
    let value = text.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    value.trim().strip_suffix(" kB")?.parse::<u64>().ok()?.checked_mul(1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_process_may_contain_any_byte() {
        let line = b"7 (a) R \xff) T 1 7 7 0 -1 4194304 11 0 2 0 0 0 0 0 20 0 3 0 4711 8192 0 1 1\n";
        let stat = ProcessStat::parse(line).unwrap();
        assert_eq!(
            (stat.state, stat.minor_page_faults, stat.major_page_faults),
            ('T', 11, 2)
        );
        assert_eq!((stat.threads, stat.start_time, stat.virtual_size), (3, 4711, 8192));
        assert_eq!(ProcessStat::parse(b"7 (a) T 1"), None);
    }

    #[test]
    fn a_zombie_has_not_ended_while_it_has_another_thread() {
        for (state, threads, has_ended) in [('S', 1, false), ('Z', 2, false), ('Z', 1, true), ('X', 0, true)] {
            let line = format!("7 (a) {state} 1 7 7 0 -1 4194304 11 0 2 0 0 0 0 0 20 0 {threads} 0 4711 0 0 1 1\n");
            let stat = ProcessStat::parse(line.as_bytes()).unwrap();
            assert_eq!(stat.has_ended(), has_ended, "{line}");
        }
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn this_process_uses_a_part_of_the_memory() {
        let resident_size = ProcessStat::current().unwrap().resident_size;
        assert!(
            (1 << 20..physical_memory().unwrap()).contains(&resident_size),
            "{resident_size}"
        );
    }
}
