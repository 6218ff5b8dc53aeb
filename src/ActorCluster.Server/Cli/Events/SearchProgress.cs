using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Events;

/// <summary>Prints a search's warnings, its progress once a second, and at its end how to continue it.</summary>
internal sealed class SearchProgress
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Stopwatch _sinceShown = Stopwatch.StartNew();
    private long _scanned;
    private long? _remaining;

    public long Found { get; private set; }

    public bool HasLoss { get; private set; }

    private string Summary => $"{Found} found in {_scanned} of {_scanned + _remaining} events";

    public void Add(JsonElement step)
    {
        Found += step.GetProperty("events").GetArrayLength();
        HasLoss |= step.Read<long>("lost") > 0;
        _scanned += step.Read<long>("scanned");
        _remaining = step.Read<long>("remaining");
        foreach (var warning in step.Read<string[]>("warnings"))
        {
            Stdio.Error.WriteLine($"warning: {PlainText.OneLine(warning)}");
        }

        if (step.TryGetProperty("settled", out var settled) && settled.GetArrayLength() > 0)
        {
            Stdio.Error.WriteLine($"no longer dead letters: offsets {string.Join(", ", settled.EnumerateArray())}");
        }

        if (_remaining > 0 && _sinceShown.Elapsed >= Interval)
        {
            Stdio.Error.WriteLine(Summary);
            _sinceShown.Restart();
        }
    }

    public void End(string? continuation)
    {
        if (_remaining is not null)
        {
            Stdio.Error.WriteLine(continuation is null ? Summary : $"{Summary}; continue with {continuation}");
        }
    }
}
