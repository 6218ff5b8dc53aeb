using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Xunit;

namespace ActorCluster.Tests.Packages.Production;

/// <summary>
/// One of a page's machines. It runs commands in bash, with stand-ins for the page's addresses, and with a folder as the root of the
/// page's paths. Exported variables last from one block to the next.
/// </summary>
/// <remarks>
/// The machine has its own accounts: each command runs in a mount namespace whose /etc/passwd and /etc/group are the folder's. A script
/// stands in for systemd. It starts a unit's command as the unit's user, in the unit's working directory.
/// </remarks>
internal sealed partial class PageShell : IAsyncDisposable
{
    private const UnixFileMode Executable = (UnixFileMode)0b111_101_101;

    private readonly List<ShellProgram> _programs = [];
    private readonly Dictionary<string, string> _addresses;
    private readonly string _root;
    private readonly string _folder;

    /// <param name="root">Any user must be able to reach it.</param>
    /// <param name="addresses">The stand-ins, in the order in which they are tried.</param>
    /// <param name="folder">The working directory; by default the root.</param>
    public PageShell(string root, Dictionary<string, string> addresses, string? folder = null)
    {
        _root = root;
        _addresses = addresses;
        _folder = folder ?? root;
        Directory.CreateDirectory($"{root}/etc");
        File.Copy("/etc/passwd", $"{root}/etc/passwd");
        File.Copy("/etc/group", $"{root}/etc/group");

        // useradd replaces the files, but a mounted file must be changed in place.
        AddCommand("useradd", $"""
            cd '{root}' && mkdir -p copy/etc && cp etc/passwd etc/group copy/etc
            /usr/sbin/useradd --prefix '{root}/copy' "$@"
            cp copy/etc/passwd copy/etc/group etc
            """);
        AddCommand("systemctl", $$"""
            [ "$1 $2" = "enable --now" ]
            unit='{{root}}/etc/systemd/system'/"${3%@*}@.service"
            setting() { sed -n "s/^$1=//p" "$unit" | sed "s/%i/$2/"; }
            cd "$(setting WorkingDirectory)"
            exec runuser -u "$(setting User)" -- $(setting ExecStart "${3#*@}")
            """);
    }

    public string Output => string.Join('\n', _programs.Select(program => program.Tail));

    private string Variables => Path.Combine(_root, "variables.sh");

    public string Localize(string text) => PagePath().Replace(
        _addresses.Aggregate(text, (result, each) => result.Replace(each.Key, each.Value)), path => _root + path.Value);

    /// <summary>The file that a page's path means on this machine. Creates its folder, as a reader does who copies a file there.</summary>
    public string PlaceOf(string path)
    {
        var file = Path.Combine(_folder, Localize(path));
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        return file;
    }

    public void Save(string path, string text) => File.WriteAllText(PlaceOf(path), Localize(text));

    /// <summary>Copies a file or a folder from another machine, with its modes.</summary>
    public Task CopyAsync(PageShell source, string from, string to) => PackedClone.RunAsync(
        _root, ForeignProgram.PathOf("cp"), "--archive", "--no-target-directory", source.Localize(from), PlaceOf(to));

    /// <returns>What the commands have printed. All must succeed.</returns>
    public Task<string> RunAsync(string script) => PackedClone.RunAsync(
        _folder, ForeignProgram.PathOf("unshare"), Bash($"{Localize(script).TrimEnd()} &&\nexport -p > '{Variables}'"));

    /// <summary>Runs a script's last line in the background, after its other lines.</summary>
    public async Task<ShellProgram> StartAsync(string script)
    {
        var lines = script.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        await RunAsync(string.Join('\n', lines[..^1].Prepend("true")));

        // With "exec", a signal reaches the program.
        var commands = lines[^1].Split(" && ");
        var line = string.Join(" && ", commands[..^1].Append($"exec {commands[^1]}"));
        _programs.Add(new(lines[^1], PackedClone.Start(_folder, ForeignProgram.PathOf("unshare"), Bash(Localize(line)))));
        return _programs[^1];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await program.DisposeAsync();
        }
    }

    [GeneratedRegex(@"(?<![\w/])/(etc/(shop|actorcluster|systemd)|opt/(shop|actorcluster)|var/lib/actorcluster|mnt/backups|usr/local/bin)")]
    private static partial Regex PagePath();

    private string[] Bash(string script) =>
    [
        "--mount", ForeignProgram.PathOf("bash"), "-ec", $"""
            mount --bind '{_root}/etc/passwd' /etc/passwd
            mount --bind '{_root}/etc/group' /etc/group
            PATH='{_root}/usr/local/bin':'{Path.GetDirectoryName(ForeignProgram.PathOf("psql"))}':$PATH:/usr/sbin
            [ ! -e '{Variables}' ] || . '{Variables}'
            {script}
            """,
    ];

    private void AddCommand(string name, string script)
    {
        var file = PlaceOf($"/usr/local/bin/{name}");
        File.WriteAllText(file, $"#!/bin/sh -e\n{script}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(file, Executable);
        }
    }
}

/// <summary>A program that a <see cref="PageShell"/> runs in the background.</summary>
internal sealed class ShellProgram : IAsyncDisposable
{
    private readonly ConcurrentQueue<string?> _lines = [];
    private readonly string _command;
    private readonly Process _process;

    public ShellProgram(string command, Process process)
    {
        _command = command;
        _process = process;
        process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public string Output => string.Join('\n', _lines);

    public string Tail => string.Join('\n', _lines.TakeLast(40).Prepend($"$ {_command}"));

    public async Task StopAsync()
    {
        UnixSignal.Send(_process.Id, UnixSignal.Terminate);
        await _process.WaitForExitAsync();
        Assert.True(_process.ExitCode == 0, Tail);
    }

    public Task KillAsync()
    {
        _process.Kill(entireProcessTree: true);
        return _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
    }
}
