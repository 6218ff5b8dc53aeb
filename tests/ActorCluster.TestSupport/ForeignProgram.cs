using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorCluster.TestSupport;

/// <summary>
/// The programs that some tests drive and that do not come with .NET. A test reaches one only through this class and only if it declares
/// it, so a missing declaration also fails on a machine that has the program.
/// <para>
/// A system is declared in the same way: "unix" for a shell, signals, links and file modes, and "linux" for /proc and Linux's TCP.
/// Every program but git implies "linux", because the tests are written for its Linux build.
/// </para>
/// </summary>
public static class ForeignProgram
{
    /// <summary>Debian keeps PostgreSQL's programs off the path, in a folder for each version.</summary>
    private const string DebianPostgres = "/usr/lib/postgresql";

    /// <summary>Debian installs PgBouncer there, and only root has that folder on its path.</summary>
    private const string DebianDaemons = "/usr/sbin";

    /// <summary>Another Python on the path does not see Debian's modules.</summary>
    private const string DebianPython = "/usr/bin/python3";

    private static readonly string[] NodeModules = ["etcd3", "durabletask-js", "kafkajs", "oidc-provider"];
    private static readonly ConcurrentDictionary<string, string?> Reasons = new();
    private static readonly AsyncLocal<string[]?> Declared = new();

    /// <summary>Set while tests run. Benchmarks use the same helpers without declarations.</summary>
    private static string? s_hiddenPath;

    /// <summary>The machine's own PATH, which outside programs need to find their parts.</summary>
    public static string FullPath => s_hiddenPath ?? Environment.GetEnvironmentVariable("PATH") ?? "";

    /// <summary>The path of the <c>dotnet.exe</c> that "wine" runs.</summary>
    public static string WindowsDotnet => Environment.GetEnvironmentVariable("WINDOWS_DOTNET") ?? "";

    /// <summary>Why a program cannot be used here; null where it can.</summary>
    public static string? WhyUnusable(string program) => Reasons.GetOrAdd(program, name => name switch
    {
        "git" => WhyMissing(name, "git"),
        "unix" => OperatingSystem.IsWindows() ? "this test needs Linux or macOS" : null,
        _ when !OperatingSystem.IsLinux() => "this test needs Linux",
        "linux" => null,
        "cc" => WhyMissing(name, "gcc") ?? WhyMissing("/usr/include/errno.h", "libc6-dev"),
        "chromium" => WhyMissing(name, "chromium"),
        "etcd" => WhyMissing(name, "etcd-server"),
        "go" => WhyMissing(name, "golang-go")
            ?? WhyMissing("/usr/share/gocode/src/go.etcd.io/etcd/go.mod", "golang-etcd-server-dev"),
        "nats-server" => WhyMissing(name, name),
        "etcd3" or "kafkajs" or "oidc-provider" => WhyModuleIsMissing(name),
        "bash" or "kcat" or "openssl" or "pgbouncer" or "prometheus" or "prometheus-alertmanager" => WhyMissing(name, name),
        "promtool" => WhyMissing(name, "prometheus"),
        "python3-kafka" => WhyMissing(DebianPython, name) ?? WhyFailed(DebianPython, "-c", "import kafka"),
        "durabletask-js" => WhyModuleIsMissing("@microsoft/durabletask-js"),
        "etcdctl" => WhyMissing(name, "etcd-client"),
        "prlimit" => WhyMissing(name, "util-linux"),
        "script" => WhyMissing(name, "bsdutils"),
        "postgres" => WhyMissing(name, "postgresql"),
        "ip" => WhyMissing(name, "iproute2") ?? WhyNetworksAreRefused(),
        "systemd-analyze" => WhyMissing(name, "systemd"),
        "wine" => WhyMissing(name, "wine wine64")
            ?? (File.Exists(WindowsDotnet) ? null : "WINDOWS_DOTNET does not name a dotnet.exe (see tests/README.md)"),
        "helm" or "kubectl" or "kube-apiserver" or "kube-controller-manager" or "docker-compose" or "weed" or "azurite-blob"
            or "traefik" => Find(name) is null ? $"{name} is not installed (see .ci/run)" : null,
        "mount" => WhyMissing(name, "mount") ?? WhyMountsAreRefused(),
        _ => throw new ArgumentOutOfRangeException(nameof(program), program, "a program that no test is known to need"),
    });

    /// <summary>The file of a program that the running test has declared.</summary>
    /// <exception cref="InvalidOperationException">The test has not declared it.</exception>
    public static string PathOf(string program)
    {
        var needed = program switch
        {
            "sh" or "cat" or "env" or "mkfifo" => "unix",
            "ss" => "ip",
            "umount" or "cp" or "unshare" => "mount",
            "node" => Declared.Value?.FirstOrDefault(NodeModules.Contains) ?? NodeModules[0],
            "initdb" or "psql" or "runuser" => "postgres",
            _ => program,
        };
        Require(needed);
        return Find(program == "python3-kafka" ? DebianPython : program) ?? throw new FileNotFoundException($"{program} is not installed");
    }

    /// <summary>The start of a program that the running test has declared.</summary>
    /// <exception cref="InvalidOperationException">The test has not declared it.</exception>
    public static ProcessStartInfo Command(string program, params IEnumerable<string> arguments) =>
        new(PathOf(program), arguments) { Environment = { ["PATH"] = FullPath } };

    /// <summary>A fixture calls this at each use of a system's feature, or of a program that an earlier test has started.</summary>
    /// <exception cref="InvalidOperationException">The running test has not declared the program.</exception>
    public static void Require(string program)
    {
        if (s_hiddenPath is not null && Declared.Value?.Contains(program) != true)
        {
            throw new InvalidOperationException($"This test uses {program} without declaring it. Mark it [FactNeeding(\"{program}\")].");
        }
    }

    internal static void Declare(IEnumerable<string> programs) =>
        Declared.Value = [.. programs.SelectMany<string, string>(need => need is "git" or "unix" ? [need] : [need, "linux", "unix"])];

    /// <summary>Takes outside programs off the PATH of this process and its children.</summary>
    internal static void HideUndeclared()
    {
        s_hiddenPath = FullPath;
        Environment.SetEnvironmentVariable("PATH", BasicPath.Create());
    }

    private static string? Find(string program)
    {
        var packaged = Directory.Exists(DebianPostgres)
            ? Directory.GetDirectories(DebianPostgres).OrderDescending().Select(version => Path.Combine(version, "bin"))
            : [];
        var file = OperatingSystem.IsWindows() ? $"{program}.exe" : program;
        var folders = packaged.Concat(FullPath.Split(Path.PathSeparator)).Append(DebianDaemons);
        return folders.Select(each => Path.Combine(each, file)).FirstOrDefault(File.Exists);
    }

    private static string? WhyMissing(string program, string package) =>
        Find(program) is null ? $"{program} is not installed (Debian: apt-get install {package})" : null;

    private static string? WhyModuleIsMissing(string module) => WhyMissing("node", "nodejs")
        ?? (WhyFailed("node", "-e", $"require.resolve('{module}')") is null ? null : $"npm's {module} is in no folder of NODE_PATH");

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
        using var process = Process.Start(new ProcessStartInfo(Find(program) ?? program, arguments) { RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? null : $"{program} {string.Join(' ', arguments)}: {error.Trim()}";
    }
}
