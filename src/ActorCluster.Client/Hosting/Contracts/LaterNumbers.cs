using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>
/// Refuses an event with an enum's number that only a later build or the topic's publisher has named. Code may also store a number that no
/// build names, and that must stay readable. So the first such event makes the instance read the contract again. Thread-safe.
/// </summary>
internal sealed class LaterNumbers
{
    /// <summary>A build records its contract just after its first writes, so an unnamed number may be named soon.</summary>
    private static readonly TimeSpan ReadAgainAfter = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(string Topic, string Type), Shape> _withEnums;
    private readonly Func<CancellationToken, Task<KnownContract>> _read;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<(string Path, decimal Number), long> _unnamedAt = [];

    /// <param name="build">The running one.</param>
    /// <param name="read">Reads the recorded contract.</param>
    /// <param name="time">The host's.</param>
    private LaterNumbers(Contract build, Func<CancellationToken, Task<KnownContract>> read, TimeProvider time)
    {
        _read = read;
        _time = time;
        _withEnums = (
            from root in build.Roots
            where Contract.IsTopic(root.Key)
            from part in root.Value.Parts!
            where part.Value.WithAllParts("").Any(each => each.Shape.Kind == Shape.Enum)
            select ((root.Key, part.Key[1..]), part.Value)).ToDictionary();
    }

    /// <inheritdoc cref="LaterNumbers(Contract, Func{CancellationToken, Task{KnownContract}}, TimeProvider)"/>
    public static void Guard(ClusterCalls calls, Contract build, Func<CancellationToken, Task<KnownContract>> read)
    {
        var guard = new LaterNumbers(build, read, calls.Clock);
        EventGuard.Of(calls).Require = guard._withEnums.Count == 0 ? null : guard.RequireNamedAsync;
    }

    private static IEnumerable<(string Path, Shape Shape, decimal Number)> UnnamedIn(JsonElement json, Shape shape, string path) =>
        json.ValueKind switch
        {
            JsonValueKind.Number when shape.Kind == Shape.Enum && json.TryGetDecimal(out var number) && !IsNamed(number, shape) =>
                [(path, shape, number)],
            JsonValueKind.Array when shape.Kind == Shape.List =>
                json.EnumerateArray().SelectMany(item => UnnamedIn(item, shape.Parts!["[]"], $"{path}[]")),
            JsonValueKind.Object when shape.Kind == Shape.Map =>
                json.EnumerateObject().SelectMany(entry => UnnamedIn(entry.Value, shape.Parts!["[]"], $"{path}[]")),
            JsonValueKind.Object when shape.Kind == Shape.Object => UnnamedInObject(json, shape, path),
            _ => [],
        };

    private static IEnumerable<(string Path, Shape Shape, decimal Number)> UnnamedInObject(JsonElement json, Shape shape, string path)
    {
        // Only a discriminator is a part without a member.
        var derived = json.EnumerateObject().Where(each => Shape.PartIn(shape.Parts, $".{each.Name}") is { Member: null })
            .Select(each => $"#{each.Value}").FirstOrDefault(key => shape.Parts!.ContainsKey(key));
        return derived is not null ? UnnamedIn(json, shape.Parts![derived], path + derived) :
            from member in json.EnumerateObject()
            let key = Shape.KeyIn(shape.Parts, $".{member.Name}")
            where key is not null
            from found in UnnamedIn(member.Value, shape.Parts![key], path + key)
            select found;
    }

    private static bool IsNamed(decimal number, Shape shape) => IsFlags(shape)
        ? (BitsOf(number) & ~BitsOf(shape)) == 0
        : shape.Values!.ContainsKey(number.ToString(CultureInfo.InvariantCulture));

    private static bool IsFlags(Shape shape) => shape.Type!.IsDefined(typeof(FlagsAttribute), inherit: false);

    private static Int128 BitsOf(decimal number) => (Int128)number;

    private static Int128 BitsOf(Shape shape) =>
        (shape.Values ?? []).Keys.Aggregate(Int128.Zero, (bits, number) => bits | Int128.Parse(number, CultureInfo.InvariantCulture));

    /// <returns>Who names the number, with the remedy; null for nobody.</returns>
    private static string? FindNamer(KnownContract known, string path, Shape own, decimal number)
    {
        if (Names(known.History.Last.AllShapes()))
        {
            return "a later build names: deploy that build";
        }

        // An earlier build's number has left the union by a declaration.
        var isRemoved = IsNamed(number, own with { Values = known.History.Numbers.GetValueOrDefault(path.ToLowerInvariant()) ?? [] });
        var publisher = known.Uses.FirstOrDefault(each => each.Publishes && Names(each.Use.Classes.WithAllParts(each.Use.Topic)));
        return isRemoved || publisher is null ? null : $"service '{publisher.Service}' names: add that member to this service's enum";

        bool Names(IEnumerable<(string Path, Shape Shape)> shapes) =>
            shapes.Any(each => each.Path.Equals(path, StringComparison.OrdinalIgnoreCase)
                && each.Shape.Values is not null && IsNamed(number, each.Shape with { Type = own.Type }));
    }

    private async ValueTask RequireNamedAsync(string topic, Event stored, CancellationToken cancellation)
    {
        if (!_withEnums.TryGetValue((topic, stored.Type), out var shape) || JsonOf(stored) is not { } json)
        {
            return;
        }

        foreach (var (path, own, number) in UnnamedIn(json, shape, $"{topic}/{stored.Type}").ToList())
        {
            if (_unnamedAt.TryGetValue((path, number), out var readAt) && _time.GetElapsedTime(readAt) < ReadAgainAfter)
            {
                continue;
            }

            if (FindNamer(await _read(cancellation).ConfigureAwait(false), path, own, number) is { } namer)
            {
                throw new JsonException(
                    $"the event '{stored.Type}' at offset {stored.Offset} has the number {number} in {path}, which only {namer}");
            }

            _unnamedAt[(path, number)] = _time.GetTimestamp();
        }
    }

    /// <returns>Null for other data, which its reader reports.</returns>
    private static JsonElement? JsonOf(Event stored)
    {
        try
        {
            return JsonElement.Parse(stored.Data.Span, NodeCalls.AnyDepth);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
