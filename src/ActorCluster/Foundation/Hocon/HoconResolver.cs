namespace ActorCluster.Hocon;

/// <summary>
/// Says what a value is once everything is read: follows substitutions, joins what stands beside each other, and merges what a key was
/// assigned. An object is resolved one key at a time, so that <c>a { b = 1, c = ${a.b} }</c> is no circle.
/// </summary>
internal sealed class HoconResolver(ObjectNode root)
{
    private readonly Dictionary<HoconNode, HoconNode?> _resolved = [];

    /// <summary>What is being resolved, with its number in that order.</summary>
    private readonly Dictionary<HoconNode, int> _open = [];

    /// <summary>
    /// The lowest number in <see cref="_open"/> that the value at hand depends on: only what is complete without it may be kept.
    /// </summary>
    private int _dependsOn = int.MaxValue;
    private int _substitutions;

    /// <summary>
    /// What all assignments to a key come to: a text, a list or an object, or null where it has no value. A value that is being resolved
    /// itself means what was assigned before it: <c>path = ${path}":/bin"</c>.
    /// </summary>
    public HoconNode? ValueOf(List<HoconNode> assignments)
    {
        HoconNode? value = null;
        for (var i = CountBeforeOpen(assignments) - 1; i >= 0; i--)
        {
            var below = Resolve(assignments[i]);
            if (value is null)
            {
                value = below;
            }
            else if (below is ObjectNode under)
            {
                value = ObjectNode.Merge(under, (ObjectNode)value);
            }
            else if (below is not null)
            {
                break;
            }

            if (value is not (null or ObjectNode))
            {
                break;
            }
        }

        return value;
    }

    private int CountBeforeOpen(List<HoconNode> assignments)
    {
        for (var i = 0; i < assignments.Count; i++)
        {
            if (_open.TryGetValue(assignments[i], out var number))
            {
                _dependsOn = Math.Min(_dependsOn, number);
                return i;
            }
        }

        return assignments.Count;
    }

    private HoconNode? Resolve(HoconNode node)
    {
        if (node is TextNode or SpaceNode or ObjectNode)
        {
            return node;
        }

        return _resolved.TryGetValue(node, out var value) ? value : ResolveAnew(node);
    }

    private HoconNode? ResolveAnew(HoconNode node)
    {
        var number = _open.Count;
        if (number == HoconLimits.ChainedValues)
        {
            throw node.Place.Error($"more than {HoconLimits.ChainedValues} values lead to one another by substitutions");
        }

        node.Place.EnsureStack();
        _open.Add(node, number);
        var outer = _dependsOn;
        _dependsOn = int.MaxValue;
        var value = node switch
        {
            SubstitutionNode substitution => Follow(substitution),
            ConcatenationNode concatenation => HoconConcatenation.Join(concatenation.Parts.ConvertAll(Resolve), concatenation.Place),
            _ => ResolveItems((ListNode)node),
        };
        _open.Remove(node);
        if (_dependsOn >= number)
        {
            _resolved[node] = value;
            _dependsOn = int.MaxValue;
        }

        _dependsOn = Math.Min(outer, _dependsOn);
        return value;
    }

    private ListNode ResolveItems(ListNode list) => new([.. list.Items.Select(Resolve).OfType<HoconNode>()], list.Place);

    private HoconNode? Follow(SubstitutionNode substitution)
    {
        if (++_substitutions > HoconLimits.Substitutions)
        {
            throw substitution.Place.Error("too many substitutions refer to each other");
        }

        foreach (var path in substitution.Paths)
        {
            if (Find(path) is { } value)
            {
                return value;
            }
        }

        if (Environment.GetEnvironmentVariable(substitution.Name) is { } text)
        {
            return new TextNode(text, substitution.Place);
        }

        return substitution.IsOptional ? null : throw Missing(substitution);
    }

    private HoconException Missing(SubstitutionNode substitution)
    {
        var name = substitution.Name;
        return substitution.Place.Error(_dependsOn == int.MaxValue
            ? $"${{{name}}} has no value: no key and no environment variable is called that; set it, or write ${{?{name}}} if it is optional"
            : $"${{{name}}} leads back to itself, and has no value before");
    }

    private HoconNode? Find(string[] path)
    {
        HoconNode? value = root;
        foreach (var key in path)
        {
            if (value is not ObjectNode o || !o.Fields.TryGetValue(key, out var assignments))
            {
                return null;
            }

            value = ValueOf(assignments);
        }

        return value;
    }
}
