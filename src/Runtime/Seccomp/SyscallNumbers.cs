namespace Orchestrator.Runtime.Seccomp;

/// <summary>What the tables of system call names in Arch have in common.</summary>
static class SyscallNumbers
{
    public const string From424 =
        """
        pidfd_send_signal io_uring_setup io_uring_enter io_uring_register open_tree move_mount fsopen fsconfig fsmount fspick
        pidfd_open clone3 close_range openat2 pidfd_getfd faccessat2 process_madvise epoll_pwait2 mount_setattr quotactl_fd
        landlock_create_ruleset landlock_add_rule landlock_restrict_self memfd_secret process_mrelease futex_waitv
        set_mempolicy_home_node cachestat fchmodat2 map_shadow_stack futex_wake futex_wait futex_requeue statmount listmount
        lsm_get_self_attr lsm_set_self_attr lsm_list_modules mseal setxattrat getxattrat listxattrat removexattrat
        open_tree_attr file_getattr file_setattr
        """;

    /// <summary>From here on all architectures have the same calls.</summary>
    public const int FirstCommon = 424;

    /// <summary>From here on are the calls that only x32 or 32-bit Arm has. They do not show how recent a profile is.</summary>
    public const int FirstPrivate = 512;

    /// <summary>A table of names that count up from a number each; "-" is none.</summary>
    public static Dictionary<string, int> Build(params ReadOnlySpan<(int First, string Names)> lists)
    {
        var table = new Dictionary<string, int>(512, StringComparer.Ordinal);
        foreach (var (first, names) in lists)
        {
            var number = first;
            foreach (var range in names.AsSpan().SplitAny(' ', '\n'))
            {
                if (names[range] is not "-" and var name) table.Add(name, number);
                number++;
            }
        }

        return table;
    }
}
