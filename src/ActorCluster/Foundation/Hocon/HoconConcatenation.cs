namespace ActorCluster.Hocon;

/// <summary>Makes one value of those that stand beside each other on a line.</summary>
internal static class HoconConcatenation
{
    /// <summary>
    /// Objects merge, lists follow each other, and anything else becomes one text with the spaces in between. A part is null where an
    /// optional substitution has no value: beside a text it is empty.
    /// </summary>
    public static HoconNode? Join(List<HoconNode?> parts, HoconPlace place)
    {
        var present = parts.OfType<HoconNode>().ToList();
        if (present.Count < 2)
        {
            return present.SingleOrDefault() is SpaceNode space ? new TextNode(space.Text, place) : present.SingleOrDefault();
        }

        return present.Exists(part => part is ObjectNode or ListNode)
            ? present.Where(part => part is not SpaceNode).Aggregate((left, right) => Join(left, right, place))
            : JoinTexts(present, place);
    }

    private static HoconNode Join(HoconNode left, HoconNode right, HoconPlace place)
    {
        switch (left, right)
        {
            case (ObjectNode under, ObjectNode over):
                return ObjectNode.Merge(under, over);
            case (ListNode first, ListNode second):
                Check(first.Items.Count + second.Items.Count, place);
                return new ListNode([.. first.Items, .. second.Items], place);
            default:
                throw place.Error($"{Kind(left)} and {Kind(right)} cannot be one value; a list is followed by a list: [a] [b]");
        }
    }

    private static TextNode JoinTexts(List<HoconNode> parts, HoconPlace place)
    {
        var texts = parts.ConvertAll(part => part is SpaceNode space ? space.Text : ((TextNode)part).Text ?? "null");
        Check(texts.Sum(text => (long)text.Length), place);
        return new TextNode(string.Concat(texts), place);
    }

    private static void Check(long length, HoconPlace place)
    {
        if (length > HoconLimits.Length)
        {
            throw place.Error($"with its substitutions this value has more than {HoconLimits.Length} characters or items");
        }
    }

    private static string Kind(HoconNode value) => value switch
    {
        ObjectNode => "an object",
        ListNode => "a list",
        _ => $"the text '{((TextNode)value).Text}'",
    };
}
