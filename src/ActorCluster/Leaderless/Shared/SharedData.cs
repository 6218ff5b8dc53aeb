using System.Runtime.CompilerServices;
using System.Text;
using ActorCluster.Admission;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Core;
using ActorCluster.Core.Shared;
using ActorCluster.Settings;
using Akka.Actor;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Shared;

/// <summary>
/// Counters, flags, sets and maps that every node reads and writes at once, also if it is cut off from all others. The copies of the nodes
/// converge as soon as they hear each other. Safe for use by many threads at once.
/// </summary>
internal sealed class SharedData
{
    /// <summary>The longest member of a set and the longest key of a map, in bytes of UTF-8.</summary>
    public const int MaxKeyBytes = 1024;

    /// <summary>The longest value in a map, in bytes of UTF-8.</summary>
    public const int MaxValueBytes = 64 * 1024;

    private readonly SharedSettings _settings;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly IActorRef _gate;
    private readonly ActorSystem _system;

    /// <summary>Returns why the node has no room for more; null if it has.</summary>
    private readonly Func<string?> _growthProblem;

    internal SharedData(SharedSettings settings, TimeSpan timeout, ActorSystem system, IActorRef gate, Func<string?> growthProblem)
    {
        _settings = settings;
        _timeout = timeout;
        _time = new SchedulerTime(system.Scheduler);
        _gate = gate;
        _system = system;
        _growthProblem = growthProblem;
    }

    /// <summary>The counter with this name; it is 0 until it is changed.</summary>
    /// <exception cref="CommandFailedException">From here and the others: a name has 1 to 200 letters, digits and . - _ : only.</exception>
    public SharedCounter Counter(string name) => new(this, KeyOf(SharedKind.Counter, name));

    /// <summary>The flag with this name.</summary>
    public SharedFlag Flag(string name) => new(this, KeyOf(SharedKind.Flag, name));

    /// <summary>The set with this name; it is empty until something is added.</summary>
    public SharedSet Set(string name) => new(this, KeyOf(SharedKind.Set, name));

    /// <summary>The map with this name; it is empty until something is set.</summary>
    public SharedMap Map(string name) => new(this, KeyOf(SharedKind.Map, name));

    /// <summary>Everything that this node knows of, by kind and name.</summary>
    /// <exception cref="CommandFailedException">The node cannot use its shared data.</exception>
    public async Task<IReadOnlyList<SharedName>> NamesAsync(CancellationToken cancellationToken = default)
    {
        var request = new SharedListing();
        Tell(request);
        var keys = await WaitAsync(request.Task, _timeout, cancellationToken);
        return [.. keys.Select(NameOf).OrderBy(each => each.Kind).ThenBy(each => each.Name, StringComparer.Ordinal)];
    }

    internal WriteFence? Fence { get; init; }

    internal long NowUnixMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    internal static void Check(string what, string text, int min, int max)
    {
        var size = SizeOf(text) ?? throw Invalid($"{what} has half of a surrogate pair, which is no text");
        if (size < min || size > max)
        {
            throw Invalid($"{what} has {size} bytes; it must have {min} to {max}");
        }
    }

    /// <summary>A copy of the texts: a change is made later, when the caller may have changed them.</summary>
    /// <exception cref="ArgumentNullException">They are null, or one of them is; names the caller's parameter.</exception>
    internal static IReadOnlyList<string> Texts(
        IReadOnlyList<string> texts, [CallerArgumentExpression(nameof(texts))] string? parameter = null)
    {
        ArgumentNullException.ThrowIfNull(texts, parameter);
        return texts.Contains(null) ? throw new ArgumentNullException(parameter, "One of the texts is null.") : [.. texts];
    }

    /// <summary>The text, which is not null.</summary>
    /// <exception cref="ArgumentNullException">It is null; names the caller's parameter.</exception>
    internal static string Text(string text, [CallerArgumentExpression(nameof(text))] string? parameter = null) =>
        text ?? throw new ArgumentNullException(parameter);

    internal static CommandFailedException Invalid(string message) => SharedFailure.Of(Failure.Types.Code.Invalid, message);

    /// <summary>Reads, or changes and reads.</summary>
    /// <param name="key">What.</param>
    /// <param name="change">Gives the next state; null to read.</param>
    /// <param name="valueOf">The value of a state, which is null before the first change.</param>
    /// <param name="demand">At how many nodes.</param>
    /// <param name="cancellationToken">Ends the wait, not the write.</param>
    internal async Task<SharedAnswer<T>> AskAsync<T>(
        string key,
        Func<SharedState?, Writer, SharedState>? change,
        Func<SharedState?, T> valueOf,
        SharedDemand demand,
        CancellationToken cancellationToken)
    {
        var within = demand.Within ?? _timeout;
        if (within <= TimeSpan.Zero || within > TimeSpan.FromDays(1) || !Enum.IsDefined(demand.Level))
        {
            throw Invalid(Enum.IsDefined(demand.Level)
                ? "within must be more than zero and at most a day"
                : "the level must be one, majority or all");
        }

        using var pass = change is null ? null : Fence?.Enter();
        if (pass?.Refusal is { } refusal)
        {
            throw SharedFailure.Of(Failure.Types.Code.Unavailable, refusal);
        }

        cancellationToken.ThrowIfCancellationRequested();
        var request = new SharedRequest(key, change is null ? null : Limited(key, change), demand.Level, within);
        Tell(request);
        await WaitAsync(request.Task, within + SharedRequest.Grace, cancellationToken);
        return new SharedAnswer<T>(valueOf(request.State), demand.Level, [.. request.Nodes.Order()], request.Members);
    }

    /// <summary>
    /// Changes what as many nodes have as the level asks for, and not only what this one has. For example, n1 has added x at a majority,
    /// and n3 has not heard of it: a removal at a majority removes x also at n3. It takes one more round trip.
    /// </summary>
    /// <inheritdoc cref="AskAsync" />
    internal async Task<SharedAnswer<T>> ReadAndChangeAsync<T>(
        string key,
        Func<SharedState?, Writer, SharedState> change,
        Func<SharedState?, T> valueOf,
        SharedDemand demand,
        CancellationToken cancellationToken)
    {
        if (demand.Level == SharedLevel.One)
        {
            return await AskAsync(key, change, valueOf, demand, cancellationToken);
        }

        // If too few nodes answer, the write is kept here all the same: half of the time is left for it.
        var (within, began) = (demand.Within ?? _timeout, _time.GetTimestamp());
        var read = await AskAsync(key, null, valueOf, demand with { Within = within / 2 }, cancellationToken);
        var left = within - _time.GetElapsedTime(began);
        demand = demand with { Within = left > within / 2 ? left : within / 2 };
        var written = await AskAsync(key, change, valueOf, demand, cancellationToken);

        // After a read of too few nodes, the write may not replace what the others have.
        return read.IsReached ? written : written with { Nodes = [.. written.Nodes.Intersect(read.Nodes)] };
    }

    private static int? SizeOf(string text)
    {
        try
        {
            return StrictUtf8.Encoding.GetByteCount(text);
        }
        catch (EncoderFallbackException)
        {
            return null;
        }
    }

    private static string KeyOf(SharedKind kind, string name)
    {
        var what = kind.ToString().ToLowerInvariant();
        return Names.Check(what, name) is { } rejection ? throw Invalid(rejection.Message) : $"{SharedRequest.Prefix}{what}/{name}";
    }

    private static SharedName NameOf(string key)
    {
        var (kind, name) = (key.Split('/')[1], key.Split('/')[2]);
        return new SharedName(Enum.Parse<SharedKind>(kind, ignoreCase: true), name);
    }

    private Func<SharedState?, Writer, SharedState> Limited(string key, Func<SharedState?, Writer, SharedState> change) => (state, by) =>
    {
        var next = change(state, by);
        var size = next.Size();
        if (_growthProblem() is { } full && (state is null || (next is EntriesState && size > state.Size())))
        {
            throw SharedFailure.Of(Failure.Types.Code.NoSpace, full);
        }

        return size <= _settings.MaxBytes || size <= state?.Size()
            ? next
            : throw SharedFailure.Of(
                Failure.Types.Code.TooLarge,
                $"{key[SharedRequest.Prefix.Length..]} would have {size} bytes; actorcluster.shared.max-bytes allows {_settings.MaxBytes}: nothing was changed");
    };

    private void Tell(object request)
    {
        if (_system.WhenTerminated.IsCompleted)
        {
            throw new CommandFailedException(Failures.Stopped().Failure);
        }

        _gate.Tell(request, ActorRefs.NoSender);
    }

    private async Task<T> WaitAsync<T>(Task<T> task, TimeSpan within, CancellationToken cancellationToken)
    {
        try
        {
            return await task.WaitAsync(within, _time, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw SharedFailure.Of(
                Failure.Types.Code.OutcomeUnknown, "this node's disk did not answer in time: a write may or may not be done; read before repeating it");
        }
    }
}
