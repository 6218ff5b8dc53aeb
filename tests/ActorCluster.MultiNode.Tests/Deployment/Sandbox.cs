using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using ActorCluster.Server.Nodes;
using ActorCluster.Server.Terminal;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>A folder of the machine, and its place in a <see cref="Sandbox"/>.</summary>
internal sealed record Mount(string Source, string Target, bool IsReadOnly = false);

/// <summary>
/// Stands in for a container of the image: a read-only root, a user that is not root, process 1, and a network namespace whose names come
/// from a hosts file. All mounts exist only in the namespace of a command, and end with it.
/// </summary>
internal sealed class Sandbox
{
    private static readonly string[] SystemFolders = ["/usr", "/bin", "/sbin", "/lib", "/lib64", "/etc/ssl"];

    private readonly string _root;
    private readonly IReadOnlyList<string> _enterNetwork;
    private readonly List<Mount> _image;

    public Sandbox(string root, IReadOnlyList<string> enterNetwork)
    {
        ForeignProgram.Require("mount");
        (_root, _enterNetwork) = (root, enterNetwork);
        var program = OwnProcess.Command().FileName;
        _image =
        [
            .. SystemFolders.Where(Directory.Exists).Select(folder => new Mount(folder, folder, IsReadOnly: true)),
            new(Path.GetFullPath($"{RuntimeEnvironment.GetRuntimeDirectory()}/../../.."), "/dotnet", IsReadOnly: true),
            new(Path.GetDirectoryName(program)!, "/app", IsReadOnly: true),
        ];
        File.CreateSymbolicLink($"{Directory.CreateDirectory($"{root}/opt/bin")}/actorcluster", $"/app/{Path.GetFileName(program)}");
        Directory.CreateDirectory($"{root}/home/app");
        Directory.CreateDirectory($"{root}/etc");
        File.WriteAllText($"{root}/etc/nsswitch.conf", "hosts: files\n");
    }

    /// <summary>Sends SIGTERM to process 1 of a command.</summary>
    public static void Terminate(Process command) => UnixSignal.Send(
        int.Parse(File.ReadAllText($"/proc/{command.Id}/task/{command.Id}/children"), CultureInfo.InvariantCulture), UnixSignal.Terminate);

    /// <summary>Runs a shell command as root, outside any sandbox.</summary>
    public static Task ShellAsync(string script) => ForeignProgram.Command("sh", "-ec", script).OutputAsync();

    /// <summary>Replaces all names that this sandbox can resolve.</summary>
    public void Resolve(IEnumerable<(string Address, string Host)> names)
    {
        File.WriteAllLines($"{_root}/etc/hosts.new", names.Select(name => $"{name.Address} {name.Host}").Prepend("127.0.0.1 localhost"));
        File.Move($"{_root}/etc/hosts.new", $"{_root}/etc/hosts", overwrite: true);
    }

    /// <param name="user">As "uid:gid".</param>
    public ProcessStartInfo Command(
        string user, IEnumerable<Mount> volumes, IReadOnlyDictionary<string, string> environment, IEnumerable<string> command)
    {
        var root = ShellWord.Of(_root);
        List<string> script = [$"mkdir -p {root}/proc {root}/dev {root}/sys", $"mount --bind {root} {root}"];
        foreach (var (source, target, isReadOnly) in _image.Concat(volumes))
        {
            Directory.CreateDirectory(_root + target);
            script.Add($"mount --bind -o {(isReadOnly ? "ro" : "rw")} {ShellWord.Of(source)} {ShellWord.Of(_root + target)}");
        }

        script.AddRange(
        [
            $"mount -t proc proc {root}/proc", $"mount --rbind /dev {root}/dev", $"mount --bind -o ro /sys {root}/sys",
            $"mount -o remount,bind,ro {root}", $"exec chroot --userspec={user} {root} env -i \"$@\"",
        ]);
        string[] ofImage = ["PATH=/opt/bin:/usr/bin:/bin", "HOME=/home/app", "DOTNET_ROOT=/dotnet", "ASPNETCORE_HTTP_PORTS=8080"];
        return ForeignProgram.Command("ip",
        [
            .. _enterNetwork.Skip(1), "unshare", "--mount", "--pid", "--fork", "sh", "-ec", string.Join('\n', script), "sh",
            .. ofImage, .. environment.Select(variable => $"{variable.Key}={variable.Value}"), .. command,
        ]);
    }
}
