using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.Build.Framework;
using Microsoft.Build.Utilities;

namespace ActorCluster.Server;

/// <summary>The build task of Notices.targets. MSBuild compiles it for .NET Standard 2.0; it is no part of the program.</summary>
public sealed class WriteNotices : Task
{
    private readonly StringBuilder _list = new();
    private readonly SortedSet<string> _licenses = new(StringComparer.Ordinal);

    /// <summary>The license and notice files of the packages, by content, because many packages have the same.</summary>
    private readonly Dictionary<string, List<string>> _ownTexts = new();

    /// <summary>The files of packages that are copied to the program's folder.</summary>
    public ITaskItem[] Files { get; set; }

    public ITaskItem[] PackageLicenses { get; set; }

    public ITaskItem[] IncludedWorks { get; set; }

    public string LicenseFolder { get; set; }

    public string OutputFile { get; set; }

    public override bool Execute()
    {
        _list.Append("ActorCluster includes the following works. The texts of their licenses follow the list.\n");
        var packages = Files.GroupBy(file => file.GetMetadata("NuGetPackageId"));
        foreach (var package in packages.OrderBy(package => package.Key, StringComparer.OrdinalIgnoreCase))
        {
            AddPackage(package.Key, package.ToList());
        }

        foreach (var work in IncludedWorks.Where(work => work.GetMetadata("Package") == ""))
        {
            AddEntry(work.ItemSpec, work.GetMetadata("Copyright"), work.GetMetadata("License"));
        }

        if (Log.HasLoggedErrors)
        {
            return false;
        }

        var texts = _licenses.Select(license => Section(license, File.ReadAllText(PathOf(license))))
            .Concat(_ownTexts.Select(text => Section(string.Join("\n", text.Value), text.Key)));
        Directory.CreateDirectory(Path.GetDirectoryName(OutputFile));
        File.WriteAllText(OutputFile, _list + string.Concat(texts));
        return true;
    }

    private static string Section(string title, string text) =>
        $"\n{new string('=', 80)}\n{title}\n{new string('=', 80)}\n\n{text.Replace("\r\n", "\n").Trim('\n')}\n";

    private void AddPackage(string id, List<ITaskItem> files)
    {
        var file = files[0].ItemSpec;
        var folder = file.Substring(0, file.Length - files[0].GetMetadata("PathInPackage").Length);
        var metadata = XDocument.Load(Directory.GetFiles(folder, "*.nuspec").Single()).Root.Elements().First().Elements().ToList();
        var license = Find("license");
        var isFile = license?.Attribute("type")?.Value == "file";
        var known = PackageLicenses.FirstOrDefault(each => each.ItemSpec == id);
        if (license is null && known is null)
        {
            Log.LogError($"{id} does not name its license: add a PackageLicense to Notices.targets.");
        }

        var copyright = known?.GetMetadata("Copyright") ?? Find("copyright")?.Value ?? Find("authors").Value;
        var isWholeLine = Regex.IsMatch(copyright, @"copyright|\u00a9", RegexOptions.IgnoreCase);
        var expression = known?.GetMetadata("License") ?? (isFile ? "" : license?.Value ?? "");
        AddEntry($"{id} {Find("version").Value}", isWholeLine ? copyright : $"Copyright (c) {copyright}", expression);
        var ownFiles = Directory.GetFiles(folder).Where(each => Regex.IsMatch(Path.GetFileName(each), "(?i)licen[cs]e|notice|copying"));
        AddOwnTexts(id, ownFiles.Concat(isFile ? new[] { Path.Combine(folder, license.Value) } : new string[0]));
        AddIncludedWorks(id, hasNativeLibrary: files.Any(each => each.GetMetadata("AssetType") == "native"));

        XElement Find(string name) => metadata.FirstOrDefault(element => element.Name.LocalName == name);
    }

    private void AddIncludedWorks(string id, bool hasNativeLibrary)
    {
        var works = IncludedWorks.Where(work => work.GetMetadata("Package").Split(';').Contains(id)).ToList();
        if (hasNativeLibrary && works.Count == 0)
        {
            Log.LogError($"{id} has a native library: add an IncludedWork to Notices.targets for each work in it.");
        }

        works.ForEach(work => AddEntry($"{work.ItemSpec}, in {id}", work.GetMetadata("Copyright"), work.GetMetadata("License")));
    }

    private void AddOwnTexts(string id, IEnumerable<string> paths)
    {
        foreach (var path in paths.Distinct().OrderBy(path => path, StringComparer.Ordinal))
        {
            var text = File.ReadAllText(path);
            if (!_ownTexts.ContainsKey(text))
            {
                _ownTexts[text] = new List<string>();
            }

            _ownTexts[text].Add($"{Path.GetFileName(path)} of {id}");
            _list.Append($"  See {Path.GetFileName(path)} of {id} below\n");
        }
    }

    /// <param name="expression">In SPDX's syntax; empty if the work has a text of its own, or needs none.</param>
    private void AddEntry(string name, string copyright, string expression)
    {
        _list.Append($"\n{name}\n  {copyright.Trim()}\n").Append(expression == "" ? "" : $"  License: {expression}\n");
        foreach (var license in expression.Split(' ', '(', ')').Except(new[] { "", "AND", "OR", "WITH" }))
        {
            _licenses.Add(license);
            if (!File.Exists(PathOf(license)))
            {
                Log.LogError($"{name} has the license {license}: check that it suits this project, and add {PathOf(license)}.");
            }
        }
    }

    private string PathOf(string license) => Path.Combine(LicenseFolder, $"{license}.txt");
}
