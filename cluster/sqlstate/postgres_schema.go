package sqlstate

import "regexp"

// postgresObjects prefers the server's own definitions. Where it has none, to_jsonb takes the whole row of a catalog, without the numbers
// of objects. That also covers the columns of newer versions. An index that CONCURRENTLY has not finished differs only in indisvalid.
const postgresObjects = postgresRelations + `SELECT current_database(), * FROM (
	SELECT CASE relkind WHEN 'v' THEN 'view' WHEN 'S' THEN 'sequence' WHEN 'c' THEN 'type' ELSE 'table' END, name, '',
		ROW(relkind, relpersistence, relispopulated, relrowsecurity, relforcerowsecurity, relreplident, relowner::regrole, SORTED(relacl),
			SORTED(reloptions), (SELECT SORTED(t.reloptions) FROM pg_class t WHERE t.oid = r.reltoastrelid),
			(SELECT spcname FROM pg_tablespace WHERE oid = reltablespace), (SELECT amname FROM pg_am WHERE oid = relam),
			ARRAY(SELECT ROW(inhparent::regclass, to_jsonb(i) -> 'inhdetachpending') FROM pg_inherits i WHERE inhrelid = id ORDER BY inhseqno),
			(SELECT ROW(seqtypid::regtype, to_jsonb(s) - '{seqrelid,seqtypid}'::text[]) FROM pg_sequence s WHERE seqrelid = id),
			(SELECT min((pg_identify_object(refclassid, refobjid, refobjsubid)).identity) FROM pg_depend
				WHERE relkind = 'S' AND classid = 'pg_class'::regclass AND objid = id AND deptype = 'a'),
			(SELECT ROW(srvname, SORTED(ftoptions)) FROM pg_foreign_table JOIN pg_foreign_server s ON s.oid = ftserver WHERE ftrelid = id),
			pg_get_partkeydef(id), pg_get_expr(relpartbound, id), obj_description(id, 'pg_class'),
			CASE WHEN relkind IN ('v', 'm') THEN pg_get_viewdef(id) END)::text
		FROM r WHERE relkind NOT IN ('i', 'I')
	UNION ALL SELECT 'column', r.name, a.attname::text,
		ROW(format_type(a.atttypid, a.atttypmod), a.attnotnull, a.attidentity, a.attgenerated, a.attstorage, a.attstattarget,
			to_jsonb(a) -> 'attcompression', a.attcollation::regcollation, SORTED(a.attacl), SORTED(a.attoptions), SORTED(a.attfdwoptions),
			pg_get_expr(d.adbin, d.adrelid), col_description(r.id, a.attnum))::text
		FROM r JOIN pg_attribute a ON a.attrelid = r.id AND a.attnum > 0 AND NOT a.attisdropped
		LEFT JOIN pg_attrdef d ON d.adrelid = r.id AND d.adnum = a.attnum WHERE r.relkind NOT IN ('i', 'I', 'S')
	UNION ALL SELECT 'index', r.name, x.relname::text,
		ROW(pg_get_indexdef(x.oid), i.indisvalid, i.indisreplident, i.indisclustered, obj_description(x.oid, 'pg_class'),
			(SELECT spcname FROM pg_tablespace WHERE oid = x.reltablespace), (SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = x.oid))::text
		FROM r JOIN pg_index i ON i.indrelid = r.id JOIN pg_class x ON x.oid = i.indexrelid
	UNION ALL SELECT 'constraint', r.name, c.conname::text, pg_get_constraintdef(c.oid) FROM r JOIN pg_constraint c ON c.conrelid = r.id
	UNION ALL SELECT 'trigger', r.name, t.tgname::text, ROW(pg_get_triggerdef(t.oid), t.tgenabled)::text
		FROM r JOIN pg_trigger t ON t.tgrelid = r.id AND NOT t.tgisinternal
	UNION ALL SELECT 'disabled trigger', r.name, 'of a foreign key', t.tgenabled::text
		FROM r JOIN pg_trigger t ON t.tgrelid = r.id AND t.tgisinternal AND t.tgenabled <> 'O'
	UNION ALL SELECT 'event trigger', '', evtname::text, ROW(evtevent, evtowner::regrole, evtfoid::regprocedure, evtenabled, SORTED(evttags))::text
		FROM pg_event_trigger
	UNION ALL SELECT 'policy', r.name, p.policyname::text, to_jsonb(p)::text
		FROM r JOIN pg_policies p ON format('%I.%I', p.schemaname, p.tablename) = r.quoted
	UNION ALL SELECT 'rule', r.name, w.rulename::text, ROW(pg_get_ruledef(w.oid), w.ev_enabled)::text
		FROM r JOIN pg_rewrite w ON w.ev_class = r.id AND w.rulename <> '_RETURN'
	UNION ALL SELECT 'statistics', r.name, s.stxname::text, pg_get_statisticsobjdef(s.oid) FROM r JOIN pg_statistic_ext s ON s.stxrelid = r.id
	UNION ALL SELECT 'publication', '', pubname::text, ROW(pubowner::regrole, to_jsonb(p) - '{oid,pubowner}'::text[])::text FROM pg_publication p
	UNION ALL SELECT 'publication', '', pubname::text, to_jsonb(t)::text
		FROM pg_publication_tables t JOIN pg_publication USING (pubname) WHERE NOT puballtables
	UNION ALL SELECT 'cast', '', castsource::regtype || ' to ' || casttarget::regtype, ROW(castfunc::regprocedure, castcontext, castmethod)::text
		FROM pg_cast WHERE oid >= 16384
	UNION ALL SELECT 'default privileges', '', 'of ' || defaclrole::regrole, ROW(defaclnamespace::regnamespace, defaclobjtype, SORTED(defaclacl))::text
		FROM pg_default_acl
	UNION ALL SELECT 'database', '', datname::text,
		ROW(datdba::regrole, SORTED(datacl), encoding, datcollate, datctype, datistemplate, datallowconn, datconnlimit,
			(SELECT SORTED(setconfig) FROM pg_db_role_setting WHERE setdatabase = d.oid AND setrole = 0))::text
		FROM pg_database d WHERE current_database() = 'postgres'
	UNION ALL SELECT 'function', '', oid::regprocedure::text,
		ROW(proowner::regrole, SORTED(proacl), CASE WHEN prokind <> 'a' THEN pg_get_functiondef(oid) END,
			(SELECT to_jsonb(a) - '{aggtranstype,aggmtranstype,aggsortop}'::text[] FROM pg_aggregate a WHERE aggfnoid = p.oid))::text
		FROM pg_proc p WHERE (oid >= 16384 OR proacl IS NOT NULL) AND pronamespace::regnamespace::text NOT LIKE 'pg\_temp%'
	UNION ALL SELECT 'type', '', t.oid::regtype::text,
		ROW(format_type(t.typbasetype, t.typtypmod), t.typnotnull, t.typdefault, t.typcollation::regcollation, t.typowner::regrole, SORTED(t.typacl),
			ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder),
			ARRAY(SELECT ROW(conname, pg_get_constraintdef(oid)) FROM pg_constraint WHERE contypid = t.oid ORDER BY conname),
			(SELECT ROW(rngsubtype::regtype, rngcollation::regcollation, rngcanonical, rngsubdiff) FROM pg_range WHERE rngtypid = t.oid))::text
		FROM pg_type t WHERE t.oid >= 16384 AND t.typtype IN ('d', 'e', 'r')
	UNION ALL SELECT 'schema', '', nspname::text, ROW(nspowner::regrole, SORTED(nspacl))::text FROM pg_namespace WHERE nspname NOT LIKE 'pg\_%'
	UNION ALL SELECT 'extension', '', extname::text, ROW(extversion, extnamespace::regnamespace)::text FROM pg_extension
	UNION ALL SELECT 'language', '', lanname::text, SORTED(lanacl)::text FROM pg_language
	UNION ALL SELECT 'server', '', srvname::text, ROW(srvowner::regrole, SORTED(srvacl), SORTED(srvoptions))::text FROM pg_foreign_server
	UNION ALL SELECT 'comment', '', concat_ws(' ', 'on', o.type, o.identity), description
		FROM pg_description, pg_identify_object(classoid, objoid, objsubid) o WHERE objoid >= 16384 AND classoid <> 'pg_class'::regclass
	UNION ALL SELECT 'role', '', rolname::text, ROW(to_jsonb(o) - '{oid,rolpassword,rolconfig}'::text[], SORTED(rolconfig))::text
		FROM pg_roles o WHERE rolname NOT LIKE 'pg\_%' AND current_database() = 'postgres'
	UNION ALL SELECT 'role', '', pg_get_userbyid(member)::text, ROW(roleid::regrole, to_jsonb(m) - '{oid,roleid,member,grantor}'::text[])::text
		FROM pg_auth_members m WHERE current_database() = 'postgres'
	UNION ALL SELECT 'configuration', '', 'of ' || CASE setrole WHEN 0 THEN 'all roles' ELSE setrole::regrole::text END, SORTED(setconfig)::text
		FROM pg_db_role_setting LEFT JOIN pg_database d ON d.oid = setdatabase
		WHERE (setrole <> 0 AND d.datname = current_database()) OR (setrole = 0 AND setdatabase = 0 AND current_database() = 'postgres')
	UNION ALL SELECT 'prepared transaction', '', gid, '' FROM pg_prepared_xacts WHERE database = current_database()
	) objects`

// postgresSchema expands SORTED(array). Privileges and options are in the order in which they were set, which a second run may change.
func postgresSchema() string {
	return regexp.MustCompile(`SORTED\(([\w.]+)\)`).ReplaceAllString(postgresObjects, `ARRAY(SELECT unnest($1)::text ORDER BY 1)`)
}
