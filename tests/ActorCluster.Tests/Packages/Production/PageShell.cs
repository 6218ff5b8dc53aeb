using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Tests.Docs;
using Xunit;

namespace ActorCluster.Tests.Packages.Production;

/// <summary>
/// Runs a page's blocks in bash, with stand-ins for its addresses and paths. Exported variables last from one block to the next.
/// </summary>
internal sealed class PageShell(ManualPage page, string folder, Dictionary<string, string> standIns) : IAsyncDisposable
{
    private readonly List<CodeBlock> _unused = [.. page.Blocks];
    private readonly List<ShellProgram> _programs = [];
    private readonly string _variables = Path.Combine(folder, "variables.sh");

    public IReadOnlyList<CodeBlock> Unused => _unused;

    public string Output => string.Join('\n', _programs.Select(program => program.Tail));

    /// <summary>The code of the next unused block that has this text or this file's name.</summary>
    public string Take(string text)
    {
        var block = _unused.First(each => each.Tag == text || (!each.IsFile && each.Code.Contains(text, StringComparison.Ordinal)));
        _unused.Remove(block);
        return Localize(block.Code);
    }

    public string Localize(string text) => standIns.Aggregate(text, (result, each) => result.Replace(each.Key, each.Value));

    public Task SaveAsync(string file, string into = "") => File.WriteAllTextAsync(Path.Combine(folder, Localize(into), file), Take(file));

    /// <returns>What the commands have printed. All must succeed.</returns>
    public Task<string> RunAsync(string script) =>
        PackedClone.RunAsync(folder, ForeignProgram.PathOf("bash"), "-c", $"{WithVariables(script)} &&\nexport -p > '{_variables}'");

    /// <summary>Runs a script's last line in the background, after its other lines.</summary>
    public async Task<ShellProgram> StartAsync(string script)
    {
        var lines = script.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        await RunAsync(string.Join('\n', lines[..^1].Prepend("true")));

        // With "exec", a signal reaches the program.
        var commands = lines[^1].Split(" && ");
        var line = string.Join(" && ", commands[..^1].Append($"exec {commands[^1]}"));
        _programs.Add(new(lines[^1], PackedClone.Start(folder, ForeignProgram.PathOf("bash"), "-c", WithVariables(line))));
        return _programs[^1];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await program.DisposeAsync();
        }
    }

    private string WithVariables(string script) => $"set -e\n[ ! -e '{_variables}' ] || . '{_variables}'\n{script.TrimEnd()}";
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

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
