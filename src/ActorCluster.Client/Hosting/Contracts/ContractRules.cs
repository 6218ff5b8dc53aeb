namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>A change of a contract that is no addition.</summary>
/// <param name="Intent">Describes it. A service declares the change with exactly this text.</param>
/// <param name="Remedy">How to avoid it.</param>
internal sealed record MeaningChange(string Intent, string Remedy)
{
    public static string DeclarationOf(string intent) =>
        $"service.AcceptChange(\"{intent.Replace("\\", "\\\\").Replace("\"", "\\\"")}\")";

    public override string ToString() => $"{Intent}. {Remedy}, or declare {DeclarationOf(Intent)}";
}

/// <summary>
/// A build may only add to the <see cref="ContractUnion"/>, and must declare all else. An addition is a new topic, class or enum value, a
/// member that has a default, or a wider type from the list here.
/// </summary>
internal static class ContractRules
{
    private const string Upcast = "Keep the type, add an upcast or a version";

    /// <summary>For each kind, the other kinds that read all its stored values as equal.</summary>
    private static readonly Dictionary<string, string[]> s_widenings = new()
    {
        ["byte"] = ["int16", "uint16"],
        ["sbyte"] = ["int16"],
        ["int16"] = ["int32"],
        ["uint16"] = ["int32", "uint32"],
        ["int32"] = ["int64", "double"],
        ["uint32"] = ["int64", "uint64", "double"],
        ["int64"] = ["decimal"],
        ["uint64"] = ["decimal"],
        ["guid"] = ["string"],
        ["char"] = ["string"],
        [Shape.Enum] = [Shape.EnumByName],
        [Shape.EnumByName] = [Shape.Enum],
    };

    /// <summary>A contract that was accepted before has no changes, so that rollbacks and overlapping builds work.</summary>
    public static List<MeaningChange> ChangesOf(Contract build, ContractHistory history)
    {
        if (history.HasAccepted(build))
        {
            return [];
        }

        var ofNumbers = build.AllShapes().Where(each => each.Shape.Values is not null).SelectMany(each =>
            EnumRules.Renamed(each.Path, history.Numbers.GetValueOrDefault(each.Path.ToLowerInvariant()) ?? [], each.Shape.Values!));
        var ofRoots = history.Last.Roots.SelectMany(root => build.Roots.TryGetValue(root.Key, out var now)
            ? Compare("", root.Key, root.Value, now)
            : MustStay(root.Key, root.Value) && !root.Value.IsRemoved ? [RemovalOfRoot(root.Key)] : []);
        return [.. ofNumbers, .. ofRoots];
    }

    /// <summary>The work of a task or a signal that is gone only waits, and the deployment's check finds it.</summary>
    public static bool MustStay(string root, Shape shape) =>
        (Contract.IsTopic(root) && !shape.IsOnlyRead) || root.StartsWith(Contract.Refusal, StringComparison.Ordinal);

    /// <summary>Whether the application's own code reads an event's JSON, whatever that is.</summary>
    public static bool IsUpcast(string key, Shape now) => key[0] == '/' && now.Kind == Shape.Opaque;

    /// <summary>Whether a type reads the values of another, apart from their parts.</summary>
    public static bool CanRead(string key, Shape old, Shape now)
    {
        var takesNull = now.IsNullable || now.Kind == "string" || (HasParts(now) && !now.IsStruct);
        var isDescribedAbove = (old.Kind == Shape.Recursive || now.Kind == Shape.Recursive) && HasParts(old) && HasParts(now);

        // A key is stored as a string, whatever its type.
        return isDescribedAbove || (key == "{}" && now.Kind == "string") || ((takesNull || !old.IsNullable) && Widens(old.Kind, now.Kind));
    }

    private static MeaningChange RemovalOfRoot(string root) => Contract.IsTopic(root)
        ? new($"topic {root} is removed", "Keep the topic's name if its events still count")
        : new($"{root} is removed", "Keep the class's name and namespace while running workflows have recorded it");

    private static IEnumerable<MeaningChange> Compare(string parent, string key, Shape old, Shape now)
    {
        var path = parent + key;
        if (IsUpcast(key, now))
        {
            return [];
        }

        if (!CanRead(key, old, now))
        {
            return [new($"{path}: {NameOf(old)} becomes {NameOf(now)}", Upcast)];
        }

        return [.. CompareFacts(path, old, now), .. EnumRules.Compare(path, old, now), .. CompareParts(path, old, now)];

        static string NameOf(Shape shape) => shape.IsNullable ? $"{shape.Kind}?" : shape.Kind;
    }

    private static IEnumerable<MeaningChange> CompareFacts(string path, Shape old, Shape now)
    {
        // Without the values, because an initializer can give each machine another one.
        if (old.Default != now.Default && (old.Default is not null || old.IsAdded))
        {
            yield return new($"{path}: the default changes", $"Keep {old.Default ?? "none"}, which data without the member has meant");
        }

        if (old.TupleNames is not null && old.TupleNames != now.TupleNames)
        {
            yield return new($"{path}: ({old.TupleNames}) becomes ({now.TupleNames})", "Keep the names: only their positions are stored");
        }

        if (old.KeepsDuplicates && now is { Kind: Shape.List, KeepsDuplicates: false })
        {
            yield return new($"{path}: list becomes set", Upcast);
        }

        if (now.IsRequired && !old.IsRequired && old.IsAdded)
        {
            yield return new($"{path}: becomes required", "Leave it optional");
        }
    }

    private static IEnumerable<MeaningChange> CompareParts(string path, Shape old, Shape now)
    {
        if (old.Parts is null || now.Parts is null)
        {
            yield break;
        }

        foreach (var (key, _) in old.Parts.Where(part => !part.Value.IsRemoved && Shape.KeyIn(now.Parts, part.Key) is null))
        {
            yield return key[0] switch
            {
                '/' => new($"{path}{key} is removed, and its events are skipped", "Keep the name with [EventType], add an upcast"),
                ':' => new($"{path}{key} is removed", "Keep the name while stored work has it"),
                '#' => new($"{path}{key} is removed", "Keep the name in [JsonDerivedType]"),
                _ => new($"{path}{key} is removed", "Keep the name with [JsonPropertyName], add an upcast"),
            };
        }

        foreach (var (key, part) in now.Parts)
        {
            var before = Shape.PartIn(old.Parts, key);
            if (key[0] == '.' && before is null or { IsRemoved: true } && (part.IsRequired || part.Default is null))
            {
                yield return new($"{path}{key}: is new and has no default", "Make it nullable or give it a default, without required");
            }

            foreach (var change in before is null ? [] : Compare(path, key, before, part))
            {
                yield return change;
            }
        }
    }

    private static bool HasParts(Shape shape) => shape.Kind is Shape.Object or Shape.List or Shape.Map or Shape.Recursive;

    private static bool Widens(string from, string to) => from == to || (s_widenings.GetValueOrDefault(from) ?? [])
        .Any(wider => wider == to || (!from.StartsWith(Shape.Enum, StringComparison.Ordinal) && Widens(wider, to)));
}
