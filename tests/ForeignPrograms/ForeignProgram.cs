using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorCluster.ForeignPrograms;

/// <summary>The programs that some tests drive and that do not come with .NET: where they are, and whether they can be used here.</summary>
internal static class ForeignProgram
{
    /// <summary>Debian keeps PostgreSQL's programs off the path, in a folder for each version.</summary>
    private const string DebianPostgres = "/usr/lib/postgresql";

    private static readonly ConcurrentDictionary<string, string?> Reasons = new();

    /// <summary>Why a program cannot be used here; null where it can.</summary>
    public static string? WhyUnusable(string program) => Reasons.GetOrAdd(program, name => name switch
    {
        "chromium" => WhyMissing(name, "chromium"),
        "etcd" => WhyMissing(name, "etcd-server"),
        "etcd3" => WhyMissing("node", "nodejs")
            ?? (WhyFailed("node", "-e", "require.resolve('etcd3')") is null ? null : "npm's etcd3 is in no folder of NODE_PATH"),
        "etcdctl" => WhyMissing(name, "etcd-client"),
        "git" => WhyMissing(name, "git"),
        "postgres" => WhyMissing(name, "postgresql"),
        "ip" => WhyMissing(name, "iproute2") ?? WhyNetworksAreRefused(),
        "/dev/full" => File.Exists(name) ? null : $"this system has no {name}",
        "mount" => WhyMissing(name, "mount") ?? WhyMountsAreRefused(),
        _ => throw new ArgumentOutOfRangeException(nameof(program), program, "a program that no test is known to need"),
    });

    /// <summary>The folder that a program is in; null where it is not installed.</summary>
    public static string? FolderOf(string program)
    {
        var path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        var packaged = program == "postgres" && Directory.Exists(DebianPostgres)
            ? Directory.GetDirectories(DebianPostgres).OrderDescending().Select(version => Path.Combine(version, "bin"))
            : [];
        return packaged.Concat(path).FirstOrDefault(folder => File.Exists(Path.Combine(folder, program)));
    }

    private static string? WhyMissing(string program, string package) =>
        FolderOf(program) is null ? $"{program} is not installed (Debian: apt-get install {package})" : null;

    /// <summary>Root alone may make a network namespace, and in a container not always.</summary>
    private static string? WhyNetworksAreRefused()
    {
        var name = $"ac{Environment.ProcessId}try";
        return WhyFailed("ip", "netns", "add", name) ?? WhyFailed("ip", "netns", "del", name);
    }

    private static string? WhyMountsAreRefused()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-mount-").FullName;
        var reason = WhyFailed("mount", "-t", "tmpfs", "tmpfs", folder) ?? WhyFailed("umount", folder);
        Directory.Delete(folder);
        return reason;
    }

    private static string? WhyFailed(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? null : $"{program} {string.Join(' ', arguments)}: {error.Trim()}";
    }
}
