using System.Collections.Immutable;

namespace ActorCluster.Tests.Client.Contracts.Generated;

/// <summary>One member of a generated event.</summary>
/// <param name="Id">Stands for its meaning, through all changes.</param>
/// <param name="Stored">Its name in the JSON.</param>
/// <param name="Type">A C# type, or <see cref="Enum"/>.</param>
internal sealed record MemberDesign(int Id, string Stored, string Type)
{
    public const string Enum = "enum";
    public const string Pair = "(int X, int Y)";
    public const string SwappedPair = "(int Y, int X)";

    /// <summary>Its name in C#.</summary>
    public string Name { get; init; } = Stored;

    public bool IsNullable { get; init; }

    /// <summary>Only a number or a string has one.</summary>
    public int? Default { get; init; }

    public ImmutableList<string> Values { get; init; } = ["A", "B"];

    public bool IsByName { get; init; }

    public bool HasDefault => Default is not null && Type is "int" or "long" or "double" or "decimal" or "string";

    public string Parameter =>
        $"[property: JsonPropertyName(\"{Stored}\")] {(Type == Enum ? $"Kind{Id}" : Type)}{(IsNullable ? "?" : "")} {Name}"
        + (!HasDefault ? "" : Type == "string" ? $" = \"{Default}\"" : $" = {Default}");

    public string EnumDeclaration => Type != Enum
        ? ""
        : $"{(IsByName ? "[JsonConverter(typeof(JsonStringEnumConverter))]" : "")} public enum Kind{Id} {{ {string.Join(", ", Values)} }}";

    /// <summary>A value that every narrower type would lose.</summary>
    public string Sample => Type switch
    {
        "int" => "int.MaxValue",
        "long" => "long.MaxValue",
        "double" => "1e-30",
        "decimal" => "0.1234567890123456789012m",
        "string" => "\"text\"",
        "Guid" => "new Guid(\"0f8fad5b-d9cb-469f-a165-70867728950e\")",
        "DateTime" => "new DateTime(2030, 1, 7, 23, 30, 0)",
        "DateTimeOffset" => "new DateTimeOffset(2030, 1, 7, 23, 30, 0, TimeSpan.FromHours(5))",
        "int[]" or "HashSet<int>" => "[1, 1, 2]",
        "Box" => "new Box(7)",
        Enum => $"Kind{Id}.{Values[^1]}",
        _ => "(1, 2)",
    };

    /// <summary>An expression for the member's value as text, which no lossless change alters.</summary>
    public string Meaning => Type switch
    {
        Pair or SwappedPair => $"{Name} is {{ }} pair{Id} ? $\"{{pair{Id}.X}} {{pair{Id}.Y}}\" : \"\"",
        "int[]" or "HashSet<int>" => $"string.Join(' ', {Name} ?? [])",
        _ => $"FormattableString.Invariant($\"{{{Name}}}\")",
    };
}

/// <summary>The event class of one generated build.</summary>
internal sealed record EventDesign(ImmutableList<MemberDesign> Members)
{
    private static readonly string[] s_types =
    [
        "int", "int", "long", "double", "decimal", "string", "Guid", "DateTime", "DateTimeOffset", "int[]", "HashSet<int>", "Box",
        MemberDesign.Enum, MemberDesign.Enum, MemberDesign.Enum, MemberDesign.Pair, MemberDesign.SwappedPair,
    ];

    /// <summary>Equal for two builds that store the same.</summary>
    public string Signature => string.Join(';', Members.Select(each => (each with { Name = "" }).Parameter + each.EnumDeclaration).Order());

    /// <returns>Builds in their order. One that appears again is a rollback.</returns>
    public static List<EventDesign> Generate(Random random, int count)
    {
        List<EventDesign> builds = [new([.. Enumerable.Range(0, 5).Select(id => NewMember(random, id))])];
        while (builds.Count < count)
        {
            builds.Add(random.Next(6) == 0 ? builds[random.Next(builds.Count)] : builds[^1].Mutate(random, fresh: 10 + builds.Count));
        }

        return builds;
    }

    public string SourceIn(string space)
    {
        var members = Members.OrderBy(each => each.HasDefault).ToList();
        return $$"""
            namespace {{space}}
            {
                {{string.Join(' ', members.Select(each => each.EnumDeclaration))}}
                public sealed record Box(int Value);

                [ActorCluster.Client.Topic("changes")]
                public sealed record Changed({{string.Join(", ", members.Select(each => each.Parameter))}})
                {
                    public static Changed Sample() => new({{string.Join(", ", members.Select(each => each.Sample))}});

                    public Dictionary<int, string> Meanings() =>
                        new() { {{string.Join(", ", members.Select(each => $"[{each.Id}] = {each.Meaning}"))}} };
                }
            }
            """;
    }

    private static MemberDesign NewMember(Random random, int id) => new(id, $"m{id}", s_types[random.Next(s_types.Length)])
    {
        IsNullable = random.Next(3) == 0,
        Default = random.Next(2) == 0 ? random.Next(3) : null,
    };

    private static string NeighborOf(string type, Random random) => type switch
    {
        "int" => random.GetItems(["long", "double", "decimal", "string"], 1)[0],
        "long" or "double" => random.GetItems(["decimal", "double", "int"], 1)[0],
        "Guid" => "string",
        "DateTime" => "DateTimeOffset",
        "int[]" => "HashSet<int>",
        MemberDesign.Pair => MemberDesign.SwappedPair,
        _ => s_types[random.Next(s_types.Length)],
    };

    private EventDesign Mutate(Random random, int fresh)
    {
        var old = Members[random.Next(Members.Count)];
        var choice = random.Next(old.Type == MemberDesign.Enum ? 14 : 10);
        var next = choice switch
        {
            3 => old with { Stored = $"m{fresh}", Name = $"m{fresh}" },
            4 => old with { Name = $"renamed{fresh}" },
            5 => old with { Default = old.Default + 1 ?? 0 },
            6 => old with { IsNullable = !old.IsNullable },
            7 or 8 or 9 => old with { Type = NeighborOf(old.Type, random) },
            10 => old with { Values = old.Values.Insert(random.Next(old.Values.Count + 1), $"V{fresh}") },
            11 => old with { Values = old.Values.SetItem(old.Values.Count - 1, $"V{fresh}") },
            12 when old.Values.Count > 1 => old with { Values = old.Values.RemoveAt(old.Values.Count - 1) },
            _ => old with { IsByName = !old.IsByName },
        };
        return new(choice switch
        {
            0 when Members.Count > 1 => Members.Remove(old),
            <= 2 => Members.Add(NewMember(random, fresh)),
            _ => Members.Replace(old, next),
        });
    }
}
