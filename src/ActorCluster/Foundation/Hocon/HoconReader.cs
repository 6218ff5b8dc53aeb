namespace ActorCluster.Hocon;

/// <summary>
/// Reads one text into an object. What it includes is read into the same object, in the place of the include.
/// </summary>
internal sealed class HoconReader
{
    private readonly HoconSource _source;
    private readonly HoconScanner _scanner;
    private readonly HoconFiles _files;
    private readonly HoconReader? _outer;

    /// <summary>
    /// The paths below which a substitution is looked for, in this order: the place of the include that this text stands for, that of the
    /// include around it, …, the root.
    /// </summary>
    private readonly IReadOnlyList<string[]> _scopes;

    /// <summary>The path, from the root, of the object that is read; a list on the way has no key.</summary>
    private readonly List<string> _path;
    private readonly bool _isIncludedInList;
    private int _lists;
    private int _levels;

    private HoconReader(HoconSource source, HoconFiles files, HoconReader? outer)
    {
        _source = source;
        _scanner = new HoconScanner(source);
        _files = files;
        _outer = outer;
        _path = [.. outer?._path ?? []];
        _isIncludedInList = outer is not null && (outer._lists > 0 || outer._isIncludedInList);
        _levels = outer?._levels ?? 0;
        _scopes = outer is null ? [[]] : _path.Count == outer._scopes[0].Length ? outer._scopes : [[.. _path], .. outer._scopes];
    }

    /// <summary>Reads a text with all that it includes.</summary>
    /// <exception cref="HoconException">It cannot be understood, or something that it includes cannot be read.</exception>
    public static ObjectNode Read(HoconSource source)
    {
        var root = new ObjectNode(new HoconPlace(source, 0));
        new HoconReader(source, new HoconFiles(), outer: null).ReadRoot(root);
        return root;
    }

    private void ReadRoot(ObjectNode root)
    {
        _scanner.SkipBlank();
        if (_scanner.Peek() == '[')
        {
            throw _scanner.Here.Error("settings are keys with values; a list cannot stand alone");
        }

        var opening = _scanner.Here;
        var hasBraces = _scanner.Take("{");
        ReadFields(root, hasBraces ? opening : null);
        _scanner.SkipBlank();
        if (!_scanner.AtEnd)
        {
            throw _scanner.Expected("the end of the text after its outermost '}'");
        }
    }

    /// <summary>Reads up to the closing brace, or to the end of the text where there is no <paramref name="opening"/> one.</summary>
    private void ReadFields(ObjectNode target, HoconPlace? opening)
    {
        while (true)
        {
            _scanner.SkipBlank();
            if (_scanner.AtEnd)
            {
                if (opening is null)
                {
                    return;
                }

                throw opening.Value.Error("this '{' is not closed; a '}' is missing");
            }

            if (opening is not null && _scanner.Take("}"))
            {
                return;
            }

            // Akka.NET takes a further field behind the brace of `key { … }` on the same line, so files have it.
            var mayGoOn = !TryInclude(target) && ReadField(target);
            EndItem(opening is null ? null : "}", mayGoOn);
        }
    }

    /// <summary>Reads a key with its value. True where that is an object right behind its key.</summary>
    private bool ReadField(ObjectNode target)
    {
        var place = _scanner.Here;
        var path = _scanner.ReadPath();
        Enter(path.Length - 1, place);
        _path.AddRange(path);
        var values = target.ValuesAt(path, place);
        _scanner.SkipBlank();
        var isBlock = _scanner.Peek() == '{';
        if (isBlock)
        {
            values.Add(ReadValue(onlyObjects: true));
        }
        else if (_scanner.Take("+="))
        {
            _scanner.SkipBlank();
            AddItem(values, ReadValue(), place);
        }
        else if (_scanner.Take("=") || _scanner.Take(":"))
        {
            var lineEnded = _scanner.SkipBlank();
            values.Add(ReadValue());
            if (lineEnded && _scanner.Peek() is '=' or ':')
            {
                throw place.Error($"{HoconWriter.Path(path)} has no value; write \"\" for an empty text");
            }
        }
        else
        {
            throw _scanner.Expected($"'=' or '{{' after the key {HoconWriter.Path(path)}");
        }

        _path.RemoveRange(_path.Count - path.Length, path.Length);
        _levels -= path.Length - 1;
        return isBlock;
    }

    /// <summary><c>key += item</c> is <c>key = ${?key} [item]</c>; where a list was written just before, the item joins that.</summary>
    private void AddItem(List<HoconNode> values, HoconNode item, HoconPlace place)
    {
        var last = values is [.., ConcatenationNode { Parts: [.., var part] }] ? part : values.LastOrDefault();
        if (last is ListNode list)
        {
            list.Items.Add(item);
            return;
        }

        if (_lists > 0 || _isIncludedInList)
        {
            throw place.Error("'+=' cannot be used within a list; write the whole list with '='");
        }

        string[] path = [.. _path];
        var before = new SubstitutionNode([path], HoconWriter.Path(path), isOptional: true, place);
        values.Add(new ConcatenationNode([before, new ListNode([item], item.Place)], place));
    }

    /// <summary>Reads everything up to the end of the line, or up to a comma or the end of what encloses the value.</summary>
    private HoconNode ReadValue(bool onlyObjects = false)
    {
        var place = _scanner.Here;
        var parts = new List<HoconNode>();
        while (true)
        {
            var before = _scanner.Here;
            var spaces = _scanner.SkipSpaces();
            var next = _scanner.Peek();
            if (_scanner.AtEndOfValue || next is '=' or ':' || (onlyObjects && next != '{' && (next != '$' || parts.Count == 0)))
            {
                break;
            }

            if (spaces.Length > 0 && parts.Count > 0)
            {
                parts.Add(new SpaceNode(spaces, before));
            }

            parts.Add(ReadPart());
        }

        return parts.Count switch
        {
            0 => throw _scanner.Expected("a value"),
            1 => parts[0],
            _ => new ConcatenationNode(parts, place),
        };
    }

    private HoconNode ReadPart()
    {
        var place = _scanner.Here;
        switch (_scanner.Peek())
        {
            case '{':
                return ReadObject(place);
            case '[':
                return ReadList(place);
            case '"':
                return new TextNode(_scanner.ReadQuoted(), place);
            case '$' when _scanner.Take("${"):
                return ReadSubstitution(place);
            default:
                var text = _scanner.ReadUnquoted();
                return text.Length == 0 ? throw _scanner.Expected("a value") : new TextNode(text == "null" ? null : text, place);
        }
    }

    private ObjectNode ReadObject(HoconPlace place)
    {
        Enter(1, place);
        _scanner.Take("{");
        var node = new ObjectNode(place);
        ReadFields(node, place);
        _levels--;
        return node;
    }

    private ListNode ReadList(HoconPlace place)
    {
        Enter(1, place);
        _scanner.Take("[");
        _lists++;
        var items = new List<HoconNode>();
        while (true)
        {
            _scanner.SkipBlank();
            if (_scanner.AtEnd)
            {
                throw place.Error("this '[' is not closed; a ']' is missing");
            }

            if (_scanner.Take("]"))
            {
                break;
            }

            items.Add(ReadValue());
            EndItem("]");
        }

        _lists--;
        _levels--;
        return new ListNode(items, place);
    }

    private SubstitutionNode ReadSubstitution(HoconPlace place)
    {
        var isOptional = _scanner.Take("?");
        var path = _scanner.ReadPath();
        if (!_scanner.Take("}"))
        {
            throw _scanner.Expected("'}' after the path of a substitution");
        }

        if (_isIncludedInList)
        {
            throw place.Error("a file that is included within a list cannot have substitutions; include it outside of the list");
        }

        return new SubstitutionNode([.. _scopes.Select(scope => (string[])[.. scope, .. path])], string.Join('.', path), isOptional, place);
    }

    private bool TryInclude(ObjectNode target)
    {
        if (HoconInclude.TryRead(_scanner) is not { } include)
        {
            return false;
        }

        Enter(1, include.Place);
        foreach (var included in _files.Find(include))
        {
            RefuseCircle(include, included);
            new HoconReader(included, _files, this).ReadRoot(target);
        }

        _levels--;
        return true;
    }

    private void RefuseCircle(HoconInclude include, HoconSource included)
    {
        var way = included.Path;
        for (var reader = this; reader is not null; reader = reader._outer)
        {
            way = $"{reader._source.Path} -> {way}";
            if (reader._source.Path == included.Path)
            {
                throw include.Place.Error($"files include each other in a circle: {way}; take one of these includes out");
            }
        }
    }

    /// <summary>After a field or an item comes a comma, the end of the line, or the end of what encloses it.</summary>
    private void EndItem(string? closing, bool mayGoOn = false)
    {
        var lineEnded = _scanner.SkipBlank();
        if (_scanner.Take(",") || lineEnded || mayGoOn || _scanner.AtEnd || (closing is not null && _scanner.Peek() == closing[0]))
        {
            return;
        }

        throw _scanner.Expected(closing is null ? "',' or the end of the line" : $"',', '{closing}' or the end of the line");
    }

    private void Enter(int levels, HoconPlace place)
    {
        place.EnsureStack();
        _levels += levels;
        if (_levels > HoconLimits.Levels)
        {
            throw place.Error($"more than {HoconLimits.Levels} levels lie within one another here");
        }
    }
}
