using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore.Projecting;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A mistake that the simulation puts between itself and the machine, to show that it would notice one.</summary>
public enum PlantedBug
{
    None,
    SampleOnlyRows,
    AcceptLowerVersion,
    TrustEmptiedTable,
    YieldToFailingVersion,
}

/// <summary>
/// Drives <see cref="TableMachine"/> with a table in memory and four versions of a service, whose reports arrive late. Version 1 keeps only
/// even streams' rows, version 2 keeps all, version 3 doubles their values, and version 4 changes nothing. The seed decides everything.
/// </summary>
internal sealed class SimulatedTable(int seed, PlantedBug bug)
{
    private const int Streams = 3 * TableMachine.SampleRows;
    private const int Versions = 4;

    private readonly Random _random = new(seed);
    private readonly List<int> _events = [.. Enumerable.Range(0, Streams)];
    private readonly int[] _counts = [.. Enumerable.Repeat(1, Streams)];
    private readonly Row?[] _rows = new Row?[Streams];
    private readonly HashSet<int> _unloadable = [];
    private readonly HashSet<int> _parked = [];
    private readonly List<Instance> _instances = [new(version: 1)];
    private ProjectionProgress _stored = ProjectionProgress.Start;
    private Instance? _owner;
    private RunState? _run;
    private bool _isRestored;
    private TimeSpan _now;

    /// <returns>The first violation; null if there is none.</returns>
    public string? Run()
    {
        for (var step = 0; step < 3000; step++)
        {
            Disturb();
            if (Tick() is { } violation)
            {
                return $"seed {seed}, step {step}: {violation}";
            }
        }

        // Without further faults, the highest version that can write must bring the table to rest.
        _unloadable.Clear();
        _instances.Add(new(version: 1));
        var best = _instances.Where(each => each.CanWrite).Max(each => each.Version);
        for (var step = 0; step < 3000; step++)
        {
            if (Tick() is { } violation)
            {
                return $"seed {seed}, at the end: {violation}";
            }
        }

        var isAtRest = _owner?.Version == best && _stored is { Check: null, Parked: 0 } && _stored.Position == _events.Count;
        return isAtRest ? null : $"seed {seed}: version {best} has not brought the table to rest";
    }

    private static Row? Fold(int version, int key, int count) =>
        version == 1 && key % 2 == 1 ? null : new Row(count, version >= 3 ? 2 * count : count);

    private void Disturb()
    {
        var instance = _instances.Count == 0 ? null : _instances[_random.Next(_instances.Count)];
        var key = _random.Next(Streams);
        switch (_random.Next(2000))
        {
            case < 100:
                Append(key);
                break;
            case < 108:
                _instances.Add(new(_random.Next(1, Versions + 1)));
                break;
            case < 116:
                _instances.Remove(instance!);
                break;
            case < 119 when instance is not null:
                instance.CanWrite = !instance.CanWrite;
                break;
            case 120:
                Array.Clear(_rows);
                _stored = _stored with { IsEmptied = true };
                break;
            case 121:
                Restore();
                break;
            case 122:
                _unloadable.Add(key);
                Append(key);
                break;
            case > 1990:
                _unloadable.Clear();
                break;
        }
    }

    private void Append(int key)
    {
        _events.Add(key);
        _counts[key]++;
    }

    private void Restore()
    {
        var kept = Math.Max(Streams, _events.Count - 10);
        _events[kept..].ForEach(key => _counts[key]--);
        _events.RemoveRange(kept, _events.Count - kept);
        _isRestored |= _stored.Position > kept || _run is not null;
        _instances.ForEach(each => each.Wait = null);
    }

    private string? Tick()
    {
        _now += TimeSpan.FromMilliseconds(50);
        foreach (var instance in _instances.Where(_ => _random.Next(20) == 0))
        {
            instance.Others = [.. _instances.Where(each => each != instance).Select(each => each.Offer)];
        }

        if (_owner is null || !_instances.Contains(_owner) || !MayOwn(_owner))
        {
            _owner = _instances.FindAll(MayOwn) is [_, ..] waiting ? waiting[_random.Next(waiting.Count)] : null;
            _run = null;
        }

        if (_owner is not null)
        {
            Work(_owner.Version);
        }

        return _instances.Where(_ => _random.Next(5) == 0).Select(Poll).FirstOrDefault(violation => violation is not null);
    }

    private bool MayOwn(Instance instance) => instance.CanWrite && !TableMachine.StandsBack(
        instance.Offer, instance.Others.Select(each => bug == PlantedBug.YieldToFailingVersion ? each with { CanWrite = true } : each));

    private void Work(int version)
    {
        if (_run is null || _stored.IsEmptied || _isRestored)
        {
            TakeOver(version);
            return;
        }

        var before = _stored;
        var (step, at) = TableMachine.Next(_run, _stored, hasErasures: false, _now);
        if (at <= _now && step == TableStep.RetryParked)
        {
            _run = TableMachine.BeforeRetry(_run, _stored, _now).Run;
            Write(version, [.. _parked]);
        }
        else if (at <= _now)
        {
            Check(version, step);
        }

        var batch = _events.Skip((int)_stored.Position).Take(1024).ToList();
        Write(version, batch);
        _stored = _stored with { Position = _stored.Position + batch.Count, Parked = _parked.Count };
        _run = TableMachine.AfterCommit(_run, before, _stored, _now);
    }

    private void TakeOver(int version)
    {
        var seen = bug == PlantedBug.TrustEmptiedTable ? _stored with { IsEmptied = false } : _stored;
        var rewound = _isRestored ? seen with { Position = Math.Min(seen.Position, Streams) } : null;
        var hasOthersRows = OwnerTag.Of(seen.Owner) != version && seen.Position > 0;
        var next = TableMachine.TakeOver(seen, new(new(_events.Count), FirstOffset: 1, hasOthersRows, rewound));
        var check = TableMachine.CheckAfterTakeover(seen, next, hasRowsAhead: false);
        _stored = next with { Owner = OwnerTag.NewOwner(version), Check = check, IsEmptied = false };
        _isRestored = false;
        _run = new(Guid.Empty);
    }

    private void Check(int version, TableStep step)
    {
        var check = _stored.Check!;
        if (check.Phase == CheckPhase.End)
        {
            _stored = _stored with { Check = null };
            return;
        }

        var keys = Enumerable.Range((int)check.Cursor, Streams - (int)check.Cursor)
            .Where(key => _rows[key] is null == (check.Phase == CheckPhase.Events)).Take(_run!.StepRows).ToList();
        var next = keys.Count == _run.StepRows ? check with { Cursor = keys[^1] + 1 } : check with { Phase = check.Phase + 1, Cursor = 0 };
        if (step == TableStep.Sample)
        {
            keys = bug == PlantedBug.SampleOnlyRows ? [] : [.. Enumerable.Range(0, 20).Select(_ => _events[_random.Next(_events.Count)])];
            next = check;
        }

        var right = keys.Count(key => _rows[key] == Fold(version, key, _counts[key]));
        Write(version, keys);
        _stored = _stored with { Check = TableMachine.Judge(_run, next, hasWrongRow: right < keys.Count) };
        _run = TableMachine.AfterCheck(_run, step, right, next.IsUrgent, took: TimeSpan.FromMilliseconds(10), _now);
    }

    private void Write(int version, List<int> keys)
    {
        foreach (var key in keys.Except(_unloadable))
        {
            _rows[key] = Fold(version, key, _counts[key]);
            _parked.Remove(key);
        }

        _parked.UnionWith(keys.Intersect(_unloadable));
    }

    private string? Poll(Instance instance)
    {
        var wait = instance.Wait ?? new(MayTakeOver: true, TimeSpan.FromSeconds(20)) { AcceptsSample = _random.Next(2) == 0 };
        if (wait.Target is null && !_isRestored)
        {
            wait = wait with { Target = new(_events.Count) };
        }

        var own = bug == PlantedBug.AcceptLowerVersion ? instance.Offer with { Version = 0 } : instance.Offer;
        var author = TableMachine.AuthorOf(OwnerTag.Of(_stored.Owner), own, instance.Others);
        var (next, verdict) = TableMachine.Wait(wait with { TailReadAt = _now }, new(_stored, author, default, HasFailure: false, _now));
        instance.Wait = verdict == WaitVerdict.Pause ? next : null;
        return verdict == WaitVerdict.Return ? FindWrongRow(instance.Version, (int)next.Target!.LastOffset, next.AcceptsSample) : null;
    }

    /// <summary>A sample may miss single rows, such as those that a lower version has written in a short turn.</summary>
    private string? FindWrongRow(int version, int target, bool acceptsSample)
    {
        var later = _events.Skip(target).CountBy(key => key).ToDictionary();
        var wrong = Enumerable.Range(0, Streams).Count(key => !IsRight(key));
        return wrong > (acceptsSample ? Streams / 100 : 0) ? $"a wait of version {version} has returned with {wrong} wrong rows" : null;

        bool IsRight(int key)
        {
            var count = _rows[key]?.Count ?? _counts[key];
            var hasWrites = count <= _counts[key] && count >= _counts[key] - later.GetValueOrDefault(key);
            return hasWrites && (_rows[key] == Fold(version, key, count) || _rows[key] == Fold(Math.Max(version, 2), key, count)
                || _rows[key] == Fold(Versions, key, count));
        }
    }

    private readonly record struct Row(int Count, int Value);

    private sealed class Instance(int version)
    {
        public int Version => version;

        public bool CanWrite { get; set; } = true;

        public List<TableVersion> Others { get; set; } = [];

        public WaitState? Wait { get; set; }

        public TableVersion Offer => new(Guid.Empty, version, Tag: version, CanWrite);
    }
}
